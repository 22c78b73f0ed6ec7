using System.Net.Sockets;

namespace Synod.Api.ZeroMq.Tests;

/// <summary>
/// Passes bytes between clients and the server. Each connection breaks after a random number of bytes, in the middle of
/// a request, of an answer, or between both. What is on its way is lost, as on a ZeroMQ socket that connects again.
/// </summary>
internal sealed class FaultyRelay : IAsyncDisposable
{
    private readonly Socket _listener = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
    private readonly CancellationTokenSource _ending = new();
    private readonly string _server;
    private readonly Random _random;
    private readonly int _bytesMax;
    private readonly Task _accepting;

    public FaultyRelay(ServerUnderTest server, string path, int seed, int bytesMax)
    {
        Url = "ipc://" + path;
        _server = server.Url["ipc://".Length..];
        _random = new Random(seed);
        _bytesMax = bytesMax;
        _listener.Bind(new UnixDomainSocketEndPoint(path));
        _listener.Listen();
        _accepting = AcceptAsync();
    }

    public string Url { get; }

    /// <summary>The number of connections that broke.</summary>
    public int Breaks { get; private set; }

    public async ValueTask DisposeAsync()
    {
        await _ending.CancelAsync();
        _listener.Dispose();
        await _accepting;
        _ending.Dispose();
    }

    private async Task AcceptAsync()
    {
        List<Task> running = [];
        try
        {
            while (true)
            {
                var client = await _listener.AcceptAsync(_ending.Token);
                running.Add(RelayAsync(client, _random.Next(_bytesMax), _random.Next(_bytesMax)));
            }
        }
        catch (Exception e) when (e is OperationCanceledException or SocketException or ObjectDisposedException)
        {
            await Task.WhenAll(running);
        }
    }

    private async Task RelayAsync(Socket client, int bytesToServer, int bytesToClient)
    {
        using var server = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        using (client)
        {
            await server.ConnectAsync(new UnixDomainSocketEndPoint(_server));
            await Task.WhenAny(CopyAsync(client, server, bytesToServer), CopyAsync(server, client, bytesToClient));
            Breaks++;
        }
    }

    private async Task CopyAsync(Socket from, Socket to, int bytesMax)
    {
        var buffer = new byte[1000];
        try
        {
            while (bytesMax > 0)
            {
                var count = await from.ReceiveAsync(buffer, _ending.Token);
                if (count == 0)
                {
                    return;
                }
                await to.SendAsync(buffer.AsMemory(0, Math.Min(count, bytesMax)), _ending.Token);
                bytesMax -= count;
            }
        }
        catch (Exception e) when (e is OperationCanceledException or SocketException or ObjectDisposedException)
        {
            // One side is closed.
        }
    }
}
