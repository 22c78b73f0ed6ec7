using System.Text;
using Synod.Contracts.Messages;
using Synod.ZooKeeper;
using Synod.ZooKeeper.Clients;
using Synod.ZooKeeper.Protocol;

namespace Synod.Simulation.WholeNodes.Clients;

/// <summary>A connection of a ZooKeeper client, with one request at a time. A failed request throws.</summary>
internal sealed class TreeClient(StoreAt tree) : IClientPort
{
    private const int TimeoutMilliseconds = 30_000;
    private const int AllPermissions = 31;

    private ClientHandler _handler = null!;
    private TaskCompletionSource<string?> _ended = new();
    private int _xid;

    TreeAccess IClientPort.Access => TreeAccess.Root;

    public async Task ConnectAsync()
    {
        await StoreCalls.QueryAsync(tree.Log!, state =>
        {
            _handler = new ClientHandler((TreeService)((TreeState)state).Observer!, this, new(null, null));
            return new Answer(0);
        });
        _handler.Connect(new Handshake(0, TimeoutMilliseconds, 0, new byte[Frames.PasswordBytes], true));
        await tree.Process.World.Routines.UntilAsync(TimeSpan.FromSeconds(10), () => _handler.Session is not null);
    }

    public Task CreateAsync(string path) => SendAsync(OpCode.Create, path, static frame =>
    {
        frame.Buffer("data"u8);
        frame.Int(1);
        frame.Int(AllPermissions);
        frame.Buffer("world"u8);
        frame.Buffer("anyone"u8);
        frame.Int(0);
    });

    public Task GetDataAsync(string path) => SendAsync(OpCode.GetData, path, static frame => frame.Bool(false));

    public Task SyncAsync(string path) => SendAsync(OpCode.Sync, path, static _ => { });

    bool IClientPort.CheckRoom(bool isPing) => true;

    void IClientPort.Send(ReadOnlySpan<byte> frames)
    {
    }

    void IClientPort.Ended(in Request request, ErrorCode error) => _ended.SetResult($"{error}");

    void IClientPort.Flush()
    {
    }

    void IClientPort.Close(string? reason) => _ended.TrySetResult(reason);

    private async Task SendAsync(OpCode op, string path, Action<ByteWriter> writeRest)
    {
        var frame = new ByteWriter();
        frame.Int(0);
        frame.Int(++_xid);
        frame.Int((int)op);
        frame.Buffer(Encoding.UTF8.GetBytes(path));
        writeRest(frame);
        frame.PatchInt(0, frame.Length - Frames.LengthBytes);
        _ended = new();
        _handler.Receive(frame.Memory);
        if (await NodeClients.AwaitAsync(tree.Process, _ended.Task) is var result and not nameof(ErrorCode.Ok))
        {
            throw new InvalidOperationException($"{op} of {path} has failed: {result}");
        }
    }
}
