using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using Synod.Api.Etcd.Gateway;

namespace Synod.Api.Etcd.Tests.Gateway;

/// <summary>The end of a WebSocket while a send is in progress.</summary>
public sealed class WebSocketConnectionTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_socket_closes_in_order_although_its_last_send_has_not_returned(bool closesAtClient)
    {
        using var deadline = new CancellationTokenSource(Deadlines.Call);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var tcp = new TcpClient();
        await tcp.ConnectAsync((IPEndPoint)listener.LocalEndpoint, deadline.Token);
        using var client = WebSocket.CreateFromStream(tcp.GetStream(), new WebSocketCreationOptions());
        await using var stream = new LateStream(await listener.AcceptSocketAsync(deadline.Token));
        using var server = WebSocket.CreateFromStream(stream, new WebSocketCreationOptions { IsServer = true });
        using var stopping = new CancellationTokenSource();
        using var connection = new WebSocketConnection(server, valueBytesMax: 100, stopping.Token);

        var sending = connection.SendAsync("{}"u8.ToArray()).AsTask();
        await client.ReceiveAsync(new byte[2], deadline.Token);
        if (closesAtClient)
        {
            await client.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, deadline.Token);
        }
        else
        {
            await stopping.CancelAsync();
        }
        await Eventually.HoldsAsync(() => Task.FromResult(connection.Aborted.IsCancellationRequested));
        stream.Returns.SetResult();
        await sending;
        var closing = connection.CloseAsync();

        var last = await client.ReceiveAsync(new byte[2], deadline.Token);
        Assert.Equal(WebSocketCloseStatus.NormalClosure, last.CloseStatus);
        client.Abort();
        await closing;
    }

    /// <summary>Its writes arrive at once and return later, as those of a thread that has lost its processor.</summary>
    private sealed class LateStream(Socket socket) : NetworkStream(socket, ownsSocket: true)
    {
        public TaskCompletionSource Returns { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override async ValueTask WriteAsync(
            ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            await base.WriteAsync(buffer, cancellationToken);
            await Returns.Task;
        }
    }
}
