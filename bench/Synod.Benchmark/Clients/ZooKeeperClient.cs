using System.Buffers;
using System.Buffers.Binary;
using Synod.Benchmark.Running;
using Synod.Benchmark.Servers;

namespace Synod.Benchmark.Clients;

/// <summary>A session of ZooKeeper's protocol. The server answers its requests in their order.</summary>
internal sealed class ZooKeeperClient(Target target)
    : FramedConnection(target, Port.ZooKeeper), IClient<ZooKeeperClient>
{
    public const int EphemeralSequential = 3;

    private const int TimeoutMilliseconds = 40_000;
    private const int EventId = -1;
    private const int HeaderBytes = 16;
    private const int AnyVersion = -1;
    private const int AllPermissions = 31;

    private readonly ArrayBufferWriter<byte> _request = new();
    private readonly Mailbox<ReadOnlyMemory<byte>> _answers = new();
    private readonly Mailbox<bool> _events = new();
    private bool _hasSession;
    private int _requests;

    private enum Operation
    {
        Create = 1,
        Delete = 2,
        Exists = 3,
        GetData = 4,
        SetData = 5,
        GetChildren = 8,
        Sync = 9,
        Multi = 14,
    }

    public static async Task<ZooKeeperClient> ConnectAsync(Target target)
    {
        var client = new ZooKeeperClient(target);

        // The version, the last transaction, the timeout, the session and its password; a long is two numbers.
        await client.Number(0).Number(0).Number(0).Number(TimeoutMilliseconds).Number(0).Number(0)
            .Bytes(new(new byte[16]))
            .Flag(false).SendAsync();
        return client;
    }

    /// <summary>Returns the path of the new node.</summary>
    public async Task<Word> CreateAsync(string path, ReadOnlyMemory<byte> data, int mode = 0) => BytesOf(
        await Begin(Operation.Create).Bytes(path).Bytes(data).Number(1).Number(AllPermissions).Bytes("world")
            .Bytes("anyone").Number(mode).SendAsync());

    public Task DeleteAsync(Word path) => Begin(Operation.Delete).Bytes(path).Number(AnyVersion).SendAsync();

    public Task ExistsAsync(string path, bool watches = false) =>
        Begin(Operation.Exists).Bytes(path).Flag(watches).SendAsync();

    public async Task<ReadOnlyMemory<byte>> GetAsync(string path) =>
        BytesOf(await Begin(Operation.GetData).Bytes(path).Flag(false).SendAsync());

    public Task SetAsync(string path, ReadOnlyMemory<byte> data, int version = AnyVersion) =>
        Begin(Operation.SetData).Bytes(path).Bytes(data).Number(version).SendAsync();

    public async Task<int> CountChildrenAsync(string path) => BinaryPrimitives.ReadInt32BigEndian(
        (await Begin(Operation.GetChildren).Bytes(path).Flag(false).SendAsync()).Span);

    public Task SyncAsync() => Begin(Operation.Sync).Bytes("/").SendAsync();

    /// <summary>Sets several nodes in one transaction.</summary>
    public async Task SetAllAsync(IEnumerable<(string Path, ReadOnlyMemory<byte> Data)> nodes)
    {
        Begin(Operation.Multi);
        foreach (var (path, data) in nodes)
        {
            Number((int)Operation.SetData).Flag(false).Number(-1).Bytes(path).Bytes(data).Number(AnyVersion);
        }
        var results = await Number(-1).Flag(true).Number(-1).SendAsync();

        // If one part fails, all results are errors.
        Expect.Equal((int)Operation.SetData, BinaryPrimitives.ReadInt32BigEndian(results.Span));
    }

    public Task WaitForEventAsync() => _events.ReadAsync();

    protected override void TakeFrame(ReadOnlyMemory<byte> frame)
    {
        if (!_hasSession)
        {
            _hasSession = true;
            _answers.Add(default);
        }
        else if (BinaryPrimitives.ReadInt32BigEndian(frame.Span) == EventId)
        {
            _events.Add(true);
        }
        else
        {
            var error = BinaryPrimitives.ReadInt32BigEndian(frame.Span[(HeaderBytes - sizeof(int))..]);
            Expect.Equal(0, error);
            _answers.Add(frame[HeaderBytes..].ToArray());
        }
    }

    private static ReadOnlyMemory<byte> BytesOf(ReadOnlyMemory<byte> answer) =>
        answer.Slice(sizeof(int), BinaryPrimitives.ReadInt32BigEndian(answer.Span));

    private ZooKeeperClient Begin(Operation operation) => Number(++_requests).Number((int)operation);

    private ZooKeeperClient Number(int number)
    {
        BinaryPrimitives.WriteInt32BigEndian(_request.GetSpan(sizeof(int)), number);
        _request.Advance(sizeof(int));
        return this;
    }

    private ZooKeeperClient Flag(bool isSet)
    {
        _request.Write([isSet ? (byte)1 : (byte)0]);
        return this;
    }

    private ZooKeeperClient Bytes(Word word)
    {
        Number(word.Bytes.Length);
        _request.Write(word.Bytes.Span);
        return this;
    }

    private Task<ReadOnlyMemory<byte>> SendAsync()
    {
        WriteFrame(_request.WrittenSpan);
        _request.ResetWrittenCount();
        return _answers.ReadAsync();
    }
}
