using System.Buffers.Binary;
using System.Collections.Frozen;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Api.ZeroMq;
using Synod.Api.ZeroMq.Requests;
using Synod.Simulation.Planted;

namespace Synod.Simulator.Growth.Suites;

#pragma warning disable CA1001 // The API has only simulated timers, which end with their world.

/// <summary>A DEALER socket for requests, and a SUB socket for updates.</summary>
internal sealed class ZeroMqSuite : Suite
{
    private const int GreetingBytes = 64;
    private const byte MoreFlag = 1;
    private const byte LongFlag = 2;
    private const byte CommandFlag = 4;

    private MeteredCluster _cluster = null!;
    private ZeroMqApi _api = null!;
    private PipeClient _requests = null!;
    private PipeClient? _updates;

    public override Dimension[] Dimensions => [new("keys and events", 500)];

    public override async Task FillAsync(MeteredCluster cluster, int[] sizes)
    {
        _cluster = cluster;
        _api = new ZeroMqApi(cluster.Entry.Keys.Service, new(), NullLoggerFactory.Instance, time: cluster.Time);
        _requests = await ConnectAsync("DEALER");
        foreach (var puts in Enumerable.Range(0, sizes[0]).Select(static i => $"put keys/{i:D6} value 0").Chunk(50))
        {
            await AskAsync($"txn {string.Join(' ', puts)}");
        }
    }

    public override IEnumerable<Probe> Probes()
    {
        var (version, lease, session, names) = ("", "", "", 0);
        yield return new("put", PutAsync);
        yield return new("get", () => AskAsync("get own"));
        yield return new("list, a page", () => AskAsync("list keys/ keys/ 10"));
        yield return new("cas", () => AskAsync($"cas own {version} value"), PutAsync);
        yield return new("txn", () => AskAsync($"txn check own {version} put own value 0"), PutAsync);
        yield return new("delete", () => AskAsync("delete own"), PutAsync);
        yield return new("grant", GrantAsync);
        yield return new("keep", () => AskAsync($"keep {lease}"));
        yield return new("lock", LockAsync);
        yield return new("unlock", () => AskAsync($"unlock name{names} {lease}"), LockAsync);
        yield return new("campaign", () => AskAsync($"campaign name{++names} {lease} value"));
        yield return new("leader", () => AskAsync($"leader name{names}"));
        yield return new("revoke", () => AskAsync($"revoke {lease}"), GrantAsync);
        yield return new("open", OpenAsync);
        yield return new("close", () => AskAsync("close", session), OpenAsync);
        yield return new("origin", () => AskAsync("origin"));
        yield return new("A subscription to one key from the first revision", SubscribeAsync, async () =>
        {
            _updates?.Close();
            _updates = await ConnectAsync("SUB");
        });

        async Task PutAsync() => version = (await AskAsync("put own value"))[0];
        async Task GrantAsync() => lease = (await AskAsync("grant 900"))[0];
        async Task OpenAsync() => session = (await AskAsync("open"))[0];
        Task LockAsync() => AskAsync($"lock name{++names} {lease}");
    }

    public override Task<IEnumerable<string>> OperationsAsync()
    {
        var commands = PrivateFields.PartOf<FrozenDictionary<string, Command>.AlternateLookup<ReadOnlySpan<char>>>(
            PrivateFields.PartOf<CommandTable>(_api));
        return Task.FromResult<IEnumerable<string>>(commands.Dictionary.Keys);
    }

    private static byte[] FrameOf(string text, byte flags = 0) =>
        [flags, (byte)text.Length, .. Encoding.ASCII.GetBytes(text)];

    private static async Task<List<string>> ReceiveAsync(PipeClient client)
    {
        var frames = new List<string>();
        for (var flags = MoreFlag; (flags & MoreFlag) != 0;)
        {
            flags = (await client.ReceiveAsync(1))[0];
            var length = (flags & LongFlag) == 0
                ? (await client.ReceiveAsync(1))[0]
                : BinaryPrimitives.ReadInt64BigEndian(await client.ReceiveAsync(sizeof(long)));
            frames.Add(Encoding.ASCII.GetString(await client.ReceiveAsync((int)length)));
        }
        return frames;
    }

    private async Task<PipeClient> ConnectAsync(string type)
    {
        byte[] greeting = [0xFF, .. new byte[8], 0x7F, 3, 0, .. "NULL"u8];
        Array.Resize(ref greeting, GreetingBytes);
        var client = new PipeClient(_cluster, _api);
        await client.SendAsync(greeting);
        await client.SendAsync(FrameOf($"\u0005READY\u000BSocket-Type\0\0\0{(char)type.Length}{type}", CommandFlag));
        await client.ReceiveAsync(GreetingBytes);
        await ReceiveAsync(client);
        return client;
    }

    private async Task<List<string>> AskAsync(string request, string session = "")
    {
        var words = request.Split(' ');
        string[] frames = [words[0], session, "1", .. words[1..]];
        await _requests.SendAsync(
            [.. frames[..^1].SelectMany(static frame => FrameOf(frame, MoreFlag)), .. FrameOf(frames[^1])]);
        var answer = await ReceiveAsync(_requests);
        return answer[1] == "done" ? answer[2..] : throw new InvalidOperationException(string.Join(' ', answer));
    }

    private async Task SubscribeAsync()
    {
        await _updates!.SendAsync(FrameOf("\u00011 own"));
        while (await ReceiveAsync(_updates) is not [_, _, _, "put", ..])
        {
            // A heartbeat can come first.
        }
    }
}
