using System.IO.Pipelines;
using System.Net.WebSockets;
using System.Text;
using Synod.Api.Etcd.Hosting;

namespace Synod.Api.Etcd.Gateway;

/// <summary>
/// A stream over a WebSocket: each message of the client is a JSON request, each response a text message. The socket is
/// read all the time, because otherwise pings and a disconnect would go unnoticed. Requests wait in a bounded buffer
/// until the method reads them.
/// </summary>
internal sealed class WebSocketConnection : GatewayConnection, IDisposable
{
    private const int ReceiveBytes = 4096;

    /// <summary>How long to wait for the last send, and for the client's close message.</summary>
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(2);

    private readonly WebSocket _socket;
    private readonly Pipe _requests;
    private readonly CancellationTokenSource _aborted;

    /// <summary>
    /// Cancelling a send resets the connection, even if its bytes have arrived. So a send gets some time after
    /// <see cref="Aborted"/>; otherwise the client could miss the close message.
    /// </summary>
    private readonly CancellationTokenSource _sendsEnded = new();

    private readonly CancellationTokenRegistration _endOfSends;
    private readonly Task _receiving;
    private readonly int _valueBytesMax;

    /// <summary>Starts to read the socket.</summary>
    /// <param name="socket">The socket.</param>
    /// <param name="valueBytesMax">The maximum length of a message.</param>
    /// <param name="closing">Cancelled when the API stops.</param>
    public WebSocketConnection(WebSocket socket, int valueBytesMax, CancellationToken closing)
    {
        _socket = socket;
        _valueBytesMax = valueBytesMax;
        _requests = new Pipe(
            new PipeOptions(pauseWriterThreshold: 2L * valueBytesMax, resumeWriterThreshold: valueBytesMax));
        _aborted = CancellationTokenSource.CreateLinkedTokenSource(closing);
        Aborted = _aborted.Token;
        _endOfSends = Aborted.Register(() => _sendsEnded.CancelAfter(CloseTimeout));
        _receiving = ReceiveAllAsync();
    }

    /// <inheritdoc/>
    public override PipeReader Requests => _requests.Reader;

    /// <inheritdoc/>
    public override bool AddsNewlines => false;

    /// <inheritdoc/>
    public override CancellationToken Aborted { get; }

    /// <inheritdoc/>
    public override void Abort() => _socket.Abort();

    /// <inheritdoc/>
    public override ValueTask SendAsync(ReadOnlyMemory<byte> json)
    {
        if (Aborted.IsCancellationRequested)
        {
            return ValueTask.FromCanceled(Aborted);
        }
        return _socket.SendAsync(json, WebSocketMessageType.Text, endOfMessage: true, _sendsEnded.Token);
    }

    /// <inheritdoc/>
    public override ValueTask SendErrorAsync(GrpcStatus status) =>
        SendAsync(Encoding.UTF8.GetBytes(GatewayJson.StreamError(status)));

    /// <summary>Closes the socket after the last response.</summary>
    public async Task CloseAsync()
    {
        using var deadline = new CancellationTokenSource(CloseTimeout);
        try
        {
            if (_socket.State is WebSocketState.Open or WebSocketState.CloseReceived)
            {
                await _socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, deadline.Token)
                    .ConfigureAwait(false);
            }
            // Further messages of the client are discarded until its close message arrives.
            await _requests.Reader.CompleteAsync().ConfigureAwait(false);
            await _receiving.WaitAsync(deadline.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is WebSocketException or OperationCanceledException or IOException)
        {
            _socket.Abort(); // The client disconnected or did not close the socket in time.
        }
        await _receiving.ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _endOfSends.Dispose();
        _sendsEnded.Dispose();
        _aborted.Dispose();
    }

    private async Task ReceiveAllAsync()
    {
        try
        {
            while (await ReceiveMessageAsync().ConfigureAwait(false))
            {
            }
        }
        catch (Exception e) when (e is WebSocketException or OperationCanceledException or IOException)
        {
            _socket.Abort(); // The connection broke, or the API stops.
        }
        await _aborted.CancelAsync().ConfigureAwait(false);
        await _requests.Writer.CompleteAsync().ConfigureAwait(false);
    }

    /// <summary>Receives one message. Returns false after the last one.</summary>
    private async ValueTask<bool> ReceiveMessageAsync()
    {
        var length = 0L;
        while (true)
        {
            var received = await _socket.ReceiveAsync(_requests.Writer.GetMemory(ReceiveBytes), CancellationToken.None)
                .ConfigureAwait(false);
            if (received.MessageType == WebSocketMessageType.Close)
            {
                return false;
            }
            length += received.Count;
            if (length > _valueBytesMax)
            {
                var reason = $"a value of more than {_valueBytesMax} bytes";
                await _socket.CloseOutputAsync(WebSocketCloseStatus.MessageTooBig, reason, _sendsEnded.Token)
                    .ConfigureAwait(false);
                return false;
            }
            _requests.Writer.Advance(received.Count);
            if (received.EndOfMessage)
            {
                // White space separates the values: a message can end with a number, and the next can begin with one.
                // The reader wakes only at the end of a message; otherwise it would parse the value again with every
                // piece.
                _requests.Writer.GetSpan(1)[0] = (byte)'\n';
                _requests.Writer.Advance(1);
                await _requests.Writer.FlushAsync(Aborted).ConfigureAwait(false);
                return true;
            }
        }
    }
}
