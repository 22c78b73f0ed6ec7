using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace Synod.Objects.Transfers;

/// <summary>Passes the connections of a store on to a server, and counts their messages.</summary>
internal sealed class CountingProxy : IDisposable
{
    private const int MessageBytesMax = 1 << 20;

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private long _calls;
    private long _bytesUp;
    private long _bytesDown;

    public CountingProxy(IPEndPoint server)
    {
        _listener.Start();
        _ = AcceptAsync(server);
    }

    public string Address => $"{_listener.LocalEndpoint}";

    /// <summary>The messages that wait for an answer.</summary>
    public long Calls => _calls;

    public long BytesUp => _bytesUp;

    public long BytesDown => _bytesDown;

    public void Reset() => _calls = _bytesUp = _bytesDown = 0;

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync(IPEndPoint server)
    {
        while (true)
        {
            _ = ServeAsync(await _listener.AcceptTcpClientAsync(), server);
        }
    }

    private async Task ServeAsync(TcpClient accepted, IPEndPoint address)
    {
        using var client = accepted;
        using var server = new TcpClient { NoDelay = true };
        client.NoDelay = true;
        await server.ConnectAsync(address);
        await Task.WhenAny(
            ForwardAsync(client.GetStream(), server.GetStream(), isUp: true),
            ForwardAsync(server.GetStream(), client.GetStream(), isUp: false));
    }

    /// <summary>A message has its length, and an array that begins with the id of the call, or with 0.</summary>
    private async Task ForwardAsync(NetworkStream from, NetworkStream to, bool isUp)
    {
        var buffer = new byte[MessageBytesMax];
        while (true)
        {
            await from.ReadExactlyAsync(buffer.AsMemory(0, sizeof(int)));
            var length = sizeof(int) + BinaryPrimitives.ReadInt32BigEndian(buffer);
            await from.ReadExactlyAsync(buffer.AsMemory(sizeof(int)..length));
            Interlocked.Add(ref isUp ? ref _bytesUp : ref _bytesDown, length);
            if (isUp && buffer[sizeof(int) + 1] != 0)
            {
                Interlocked.Increment(ref _calls);
            }
            await to.WriteAsync(buffer.AsMemory(0, length));
        }
    }
}
