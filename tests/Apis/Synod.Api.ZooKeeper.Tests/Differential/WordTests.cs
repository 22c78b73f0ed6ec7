using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;

namespace Synod.Api.ZooKeeper.Tests.Differential;

/// <summary>ZooKeeper and Synod get the same sessions, nodes and watches, and their words are compared.</summary>
[Trait("Category", "System")]
public sealed partial class WordTests(ServerUnderTest server) : IClassFixture<ServerUnderTest>
{
    private const int Clients = 4;
    private const int StepsPerRound = 100;

    private static readonly string[] s_exactFigures =
    [
        "zk_server_state", "zk_znode_count", "zk_watch_count", "zk_ephemerals_count", "zk_approximate_data_size",
        "zk_global_sessions", "zk_outstanding_requests",
    ];

    [Claim("26", "27")]
    [Fact]
    public async Task Words_show_the_sessions_nodes_and_watches_that_ZooKeeper_shows()
    {
        var seed = int.Parse(Environment.GetEnvironmentVariable("SYNOD_FIRST") ?? "1", CultureInfo.InvariantCulture);
        var random = new Random(seed);
        await using var reference = await ReferenceServer.StartAsync(server.Directory);
        using Side theirs = new(reference.Port), ours = new(server.Port);
        for (var round = 0; round < 4; round++)
        {
            for (var step = 0; step < StepsPerRound; step++)
            {
                var client = random.Next(Clients);
                var call = Next(random, hasPersistentWatches: client == 0);
                Assert.Equal(await theirs.RunAsync(client, call), await ours.RunAsync(client, call));
            }
            // ZooKeeper counts a request after it has sent the reply, so its figures can be late.
            var (expected, actual) = ("", "");
            var late = await Record.ExceptionAsync(() => ServerUnderTest.UntilAsync(
                async () => (expected = await theirs.ReadAsync()) == (actual = await ours.ReadAsync()),
                TimeSpan.FromSeconds(20)));
            Assert.True(late is null, $"seed {seed}, ZooKeeper:\n{expected}\nSynod:\n{actual}\n{late}");
        }
        // ZooKeeper sometimes resets the connection before zktop has closed its side. Synod gets only one attempt.
        var shown = "";
        await ServerUnderTest.UntilAsync(
            async () => (shown = await ZktopAsync(reference.Port)) != "unavailable\n", TimeSpan.FromSeconds(60));
        Assert.Equal(shown, await ZktopAsync(server.Port));
        Assert.Subset((await theirs.FiguresAsync()).Keys.ToHashSet(), (await ours.FiguresAsync()).Keys.ToHashSet());
    }

    /// <summary>ZooKeeper 3.8 lets one kind of watch replace another, so one client has only those that stay.</summary>
    private static Call Next(Random random, bool hasPersistentWatches)
    {
        var path = string.Concat(Enumerable.Range(0, random.Next(1, 3)).Select(_ => $"/{"abcd"[random.Next(4)]}"));
        return random.Next(40) switch
        {
            0 => new(OpCode.CloseSession),
            < 7 => Call.Create(path, data: new('x', random.Next(100))),
            < 10 => Call.Create($"{path}-", CreateMode.EphemeralSequential),
            < 13 => Call.Delete(path),
            < 16 => Call.Set(path, new('y', random.Next(100))),
            16 => new(OpCode.Ping),
            17 => Call.Multi(Call.Set(path, ""), Call.Create($"{path}/e", CreateMode.Ephemeral)),
            _ when hasPersistentWatches => new(OpCode.AddWatch, path, path[1] % 2),
            < 24 => Call.Children(path, watch: true),
            < 30 => Call.Get(path, watch: true),
            _ => Call.Exists(path, watch: true),
        };
    }

    private static async Task<string> ZktopAsync(int port)
    {
        var script = Path.Combine(AppContext.BaseDirectory, "read_with_zktop.py");
        using var python = Process.Start(new ProcessStartInfo("/usr/bin/python3", [script, $"{port}"])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var texts = await Task.WhenAll(python.StandardOutput.ReadToEndAsync(), python.StandardError.ReadToEndAsync());
        await python.WaitForExitAsync();
        Assert.True(python.ExitCode == 0, $"This test needs the package zktop. {texts[1]}");
        return texts[0];
    }

    [GeneratedRegex("(?<!lcxid=)0x[0-9a-f]+")]
    private static partial Regex Hexadecimal();

    /// <summary>The values that depend on the time, the server or the connections of earlier words.</summary>
    [GeneratedRegex(@"(?<=127\.0\.0\.1:|est=|lzxid=|lresp=|lat=)\w+|(?<=^(Latency.*|Received|Sent|Conn\w+|Zxid): )\S+")]
    private static partial Regex Varying();

    /// <summary>The clients of one server. In its texts, a session has the number of its handshake.</summary>
    private sealed class Side(int port) : IDisposable
    {
        private readonly RawClient?[] _clients = new RawClient?[Clients];
        private readonly Dictionary<string, string> _sessions = [];

        public async Task<ErrorCode> RunAsync(int number, Call call)
        {
            if (_clients[number] is not { } client)
            {
                _clients[number] = client = await RawClient.OpenAsync(port);
                _sessions.Add($"0x{client.Session:x}", $"session{_sessions.Count}");
            }
            var error = await client.ErrorAsync(call);
            if (call.Op == OpCode.CloseSession)
            {
                client.Dispose();
                _clients[number] = null;
            }
            else if (call.Op.IsWrite() && error != ErrorCode.Ok)
            {
                await client.CallAsync(Call.Exists("/")); // ZooKeeper shows a failed write as the operation NA.
            }
            return error;
        }

        public async Task<string> ReadAsync()
        {
            var (dump, figures) = (await LinesAsync("dump"), await FiguresAsync());
            var ephemerals = Array.IndexOf(dump, "ephemeral nodes dump:");
            return string.Join('\n',
            [
                .. (await LinesAsync("srvr")).Skip(1),
                .. (await LinesAsync("conf")).Select(static line => line.Split('=')[0]),
                .. (await LinesAsync("cons")).Where(static line => line.Contains("sid=", StringComparison.Ordinal))
                    .Order(StringComparer.Ordinal),
                // ZooKeeper still counts the connections whose watches have all fired.
                .. (await LinesAsync("wchs")).Select(static line => line.TrimStart([.. "0123456789"])),
                .. Pairs(await LinesAsync("wchc")), .. Pairs(await LinesAsync("wchp")),
                dump[0], dump[1].Split('/')[^1], .. dump[..ephemerals].Where(IsItem).Order(StringComparer.Ordinal),
                .. Pairs(dump[ephemerals..Array.IndexOf(dump, "Connections dump:")]),
                .. s_exactFigures.Select(name => $"{name} {figures[name]}"),
            ]);
        }

        public async Task<Dictionary<string, string>> FiguresAsync() =>
            (await LinesAsync("mntr")).SkipLast(1).Select(static line => line.Split('\t'))
            .ToDictionary(static parts => parts[0], static parts => parts[1]);

        public void Dispose() => Array.ForEach(_clients, static client => client?.Dispose());

        private static bool IsItem(string line) => line.StartsWith('\t');

        /// <summary>Each indented line with its heading. ZooKeeper has them in hash tables.</summary>
        private static IEnumerable<string> Pairs(string[] lines) => lines.Index()
            .Where(static each => IsItem(each.Item))
            .Select(each => lines[..each.Index].Last(static line => !IsItem(line)) + each.Item)
            .Order(StringComparer.Ordinal);

        private async Task<string[]> LinesAsync(string word) =>
        [
            .. (await RawClient.WordAsync(port, word)).Split('\n').Select(line => Hexadecimal().Replace(
                Varying().Replace(line, "*"), number => _sessions.GetValueOrDefault(number.Value, number.Value))),
        ];
    }
}
