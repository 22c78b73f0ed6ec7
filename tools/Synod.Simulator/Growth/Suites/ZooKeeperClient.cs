using Synod.Hosting.Serving;
using Synod.Simulation.WholeNodes;
using Synod.Simulator.Tree;
using Synod.ZooKeeper;
using Synod.ZooKeeper.Clients;
using Synod.ZooKeeper.Protocol;

namespace Synod.Simulator.Growth.Suites;

/// <summary>One session, with one request at a time.</summary>
internal sealed class ZooKeeperClient : IClientPort
{
    /// <summary>The session outlasts the idle hour without pings.</summary>
    private const int TimeoutMilliseconds = 90_000_000;

    private ClientHandler _handler = null!;
    private TaskCompletionSource<string?> _ended = new();
    private int _xid;

    TreeAccess IClientPort.Access => TreeAccess.Root;

    public static async Task<ZooKeeperClient> ConnectAsync(MeteredCluster cluster)
    {
        var (service, _) = await cluster.Entry.Find(NodeWorld.Tree)!.Log!.QueryAsync(
            linearizable: false, static state => (TreeService)((TreeState)state).Observer!);
        var client = new ZooKeeperClient();
        client._handler = new ClientHandler(service, client, new ClientIdentities(null, null));
        client._handler.Connect(new Handshake(0, TimeoutMilliseconds, 0, new byte[Frames.PasswordBytes], true));
        await cluster.UntilAsync(() => client._handler.Session is not null);
        return client;
    }

    public async Task SendAsync(Call call)
    {
        _ended = new();
        _handler.Receive(call.ToFrame(++_xid));
        if (await _ended.Task is var result and not nameof(ErrorCode.Ok))
        {
            throw new InvalidOperationException($"{call}: {result}");
        }
    }

    bool IClientPort.CheckRoom(bool isPing) => true;

    void IClientPort.Send(ReadOnlySpan<byte> frames)
    {
    }

    void IClientPort.Ended(in Request request, ErrorCode error) => _ended.SetResult($"{error}");

    void IClientPort.Flush()
    {
    }

    void IClientPort.Close(string? reason) => _ended.TrySetResult(reason);
}
