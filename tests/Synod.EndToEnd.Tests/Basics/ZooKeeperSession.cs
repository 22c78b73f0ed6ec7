using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Synod.EndToEnd.Tests.Basics;

/// <summary>
/// Four calls of ZooKeeper's protocol, written by hand. <c>ZooKeeperTests</c> has the real clients, which need Python
/// and Java.
/// </summary>
internal sealed class ZooKeeperSession : IDisposable
{
    private const int Create = 1;
    private const int Delete = 2;
    private const int GetData = 4;
    private const int Sync = 9;
    private const int NoNode = -101;
    private const int NodeExists = -110;
    private const int AllPermissions = 31;
    private const int TimeoutMilliseconds = 40_000;

    /// <summary>A reply begins with its xid, its zxid and its error.</summary>
    private const int ErrorOffset = 12;
    private const int BodyOffset = 16;

    private readonly TcpClient _socket = new();
    private int _xid;

    public static async Task<ZooKeeperSession> OpenAsync(int port)
    {
        var session = new ZooKeeperSession();
        await session._socket.ConnectAsync(IPAddress.Loopback, port);
        var password = new string('\0', 16);
        await session.ExchangeAsync(
            [.. Int(0), .. new byte[8], .. Int(TimeoutMilliseconds), .. new byte[8], .. Text(password)]);
        return session;
    }

    /// <summary>The node may exist, because an earlier attempt without an answer may have created it.</summary>
    public async Task CreateAsync(string path, string data)
    {
        byte[] openAcl = [.. Int(1), .. Int(AllPermissions), .. Text("world"), .. Text("anyone")];
        var reply = await CallAsync(Create, [.. Text(path), .. Text(data), .. openAcl, .. Int(0)]);
        Assert.Contains(ErrorOf(reply), new[] { 0, NodeExists });
    }

    public async Task DeleteAsync(string path) =>
        Assert.Equal(0, ErrorOf(await CallAsync(Delete, [.. Text(path), .. Int(-1)])));

    /// <summary>Returns the latest data of the cluster, or null if the node does not exist.</summary>
    public async Task<string?> GetAsync(string path)
    {
        Assert.Equal(0, ErrorOf(await CallAsync(Sync, Text("/"))));
        var reply = await CallAsync(GetData, [.. Text(path), 0]);
        if (ErrorOf(reply) == NoNode)
        {
            return null;
        }
        var length = BinaryPrimitives.ReadInt32BigEndian(reply.AsSpan(BodyOffset));
        return Encoding.UTF8.GetString(reply, BodyOffset + sizeof(int), length);
    }

    public void Dispose() => _socket.Dispose();

    private static int ErrorOf(byte[] reply) => BinaryPrimitives.ReadInt32BigEndian(reply.AsSpan(ErrorOffset));

    private static byte[] Int(int value) => BitConverter.GetBytes(IPAddress.HostToNetworkOrder(value));

    private static byte[] Text(string text) =>
        [.. Int(Encoding.UTF8.GetByteCount(text)), .. Encoding.UTF8.GetBytes(text)];

    private Task<byte[]> CallAsync(int operation, byte[] fields) =>
        ExchangeAsync([.. Int(++_xid), .. Int(operation), .. fields]);

    private async Task<byte[]> ExchangeAsync(byte[] request)
    {
        var stream = _socket.GetStream();
        await stream.WriteAsync((byte[])[.. Int(request.Length), .. request]);
        var length = new byte[sizeof(int)];
        await stream.ReadExactlyAsync(length).AsTask().WaitAsync(TestCluster.Patience);
        var reply = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
        await stream.ReadExactlyAsync(reply).AsTask().WaitAsync(TestCluster.Patience);
        return reply;
    }
}
