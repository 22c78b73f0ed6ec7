using System.Buffers.Binary;
using MessagePack;
using Synod.Benchmark.Running;
using Synod.Benchmark.Servers;

namespace Synod.Benchmark.Clients;

/// <summary>Raw calls of ZEO's protocol, one at a time. It has no cache, and unpickles nothing.</summary>
internal sealed class ZeoClient(Target target) : FramedConnection(target, Port.Zeo), IClient<ZeoClient>
{
    private const int ErrorFlag = 2;

    private readonly Mailbox<object?> _replies = new();
    private bool _isGreeted;
    private int _calls;

    public static async Task<ZeoClient> ConnectAsync(Target target)
    {
        var client = new ZeoClient(target);
        await client._replies.ReadAsync();
        client.WriteFrame("M5"u8);
        await client.CallAsync("register", "1", false);
        return client;
    }

    public async Task<long> LastTransactionAsync() => IdOf(await CallAsync("lastTransaction"));

    public async Task<byte[]> LoadAsync(long oid, long transaction) =>
        await CallAsync("loadBefore", Id(oid), Id(transaction + 1)) is object[] and [byte[] data, ..]
            ? data
            : throw new BenchmarkException($"the object {oid} is missing");

    /// <summary>Stores objects that the given transaction has written last. Returns the new transaction.</summary>
    public async Task<long> CommitAsync(IEnumerable<(long Oid, ReadOnlyMemory<byte> Data)> objects, long seen)
    {
        var id = ++_calls;
        Send(0, "tpc_begin",
            [id, Array.Empty<byte>(), Array.Empty<byte>(), new Dictionary<string, string>(), null, " "]);
        foreach (var (oid, data) in objects)
        {
            Send(0, "storea", [Id(oid), Id(seen), data.ToArray(), id]);
        }
        var conflicts = await CallAsync("vote", id);
        Expect.That(conflicts is null or object[] { Length: 0 });
        return IdOf(await CallAsync("tpc_finish", id));
    }

    protected override void TakeFrame(ReadOnlyMemory<byte> frame)
    {
        if (!_isGreeted)
        {
            _isGreeted = true;
            _replies.Add(null);
        }
        else if (MessagePackSerializer.Deserialize<object?[]>(frame.Span) is [_, var flag, ".reply", var value])
        {
            if (flag is (byte)ErrorFlag)
            {
                throw new BenchmarkException(MessagePackSerializer.ConvertToJson(frame.Span));
            }
            _replies.Add(value);
        }
    }

    private static byte[] Id(long number)
    {
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, number);
        return bytes;
    }

    private static long IdOf(object? reply) => BinaryPrimitives.ReadInt64BigEndian((byte[])reply!);

    private Task<object?> CallAsync(string method, params object?[] arguments)
    {
        Send(++_calls, method, arguments);
        return _replies.ReadAsync();
    }

    /// <summary>A call with the number 0 has no reply.</summary>
    private void Send(int number, string method, object?[] arguments) =>
        WriteFrame(MessagePackSerializer.Serialize<object[]>([number, number == 0, method, arguments]));
}
