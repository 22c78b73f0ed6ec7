using System.Net.Sockets;
using System.Threading.Tasks.Sources;
using Synod.Hosting.Threads;

namespace Synod.Hosting.Http;

/// <summary>
/// A stream whose asynchronous reads wait in a <see cref="SocketPoller"/>. A short request needs one receive instead of
/// the runtime's three. The runtime watches the socket only after a write had to wait.
/// </summary>
internal sealed class PolledStream : NetworkStream, IValueTaskSource<int>
{
    private const int Empty = 0;
    private const int MayHaveInput = 1;
    private const int Waiting = 2;

    private readonly SocketPoller _poller;
    private readonly long _watch;
    private ManualResetValueTaskSourceCore<int> _wait;
    private CancellationTokenRegistration _cancellation;
    private int _state;
    private volatile bool _isInline;

    /// <summary>Whether input can remain after a short receive, such as the end of the stream.</summary>
    private volatile bool _mustDrain;

    public PolledStream(Socket socket, SocketPoller poller)
        : base(socket)
    {
        _poller = poller;
        socket.Blocking = false;
        _watch = poller.Watch(socket, Arrived);
    }

    /// <summary>Whether a read continues on the poller's thread. Otherwise it continues on the thread pool.</summary>
    public bool IsInline
    {
        get => _isInline;
        set => _isInline = value;
    }

    /// <summary>Lets a waiting read try again. Call it after closing the socket, which causes no event.</summary>
    public void Interrupt() => Continue(isInline: false);

    /// <summary>A read into an empty buffer only waits, and it can end without input.</summary>
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        buffer.IsEmpty ? WaitAsync(cancellationToken) : ReceiveAsync(buffer, cancellationToken);

    int IValueTaskSource<int>.GetResult(short token)
    {
        _cancellation.Unregister();
        return _wait.GetResult(token);
    }

    ValueTaskSourceStatus IValueTaskSource<int>.GetStatus(short token) => _wait.GetStatus(token);

    void IValueTaskSource<int>.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _wait.OnCompleted(continuation, state, token, flags);

    /// <inheritdoc/>
    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _poller.Forget(_watch);
        }
        base.Dispose(disposing);
    }

    private async ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            try
            {
                if (TryReceive(buffer.Span, out var bytes))
                {
                    return bytes;
                }
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                Interrupt(); // Otherwise a later read would wait forever.
                throw new IOException(e.Message, e);
            }
            await WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    private bool TryReceive(Span<byte> buffer, out int bytes)
    {
        // The state is cleared first. Otherwise an event during the receive would be lost.
        Interlocked.Exchange(ref _state, Empty);
        bytes = Socket.Receive(buffer, SocketFlags.None, out var error);
        if (error != SocketError.Success)
        {
            return error == SocketError.WouldBlock ? false : throw new SocketException((int)error);
        }
        if (bytes == buffer.Length || _mustDrain)
        {
            Volatile.Write(ref _state, MayHaveInput);
        }
        return true;
    }

    private ValueTask<int> WaitAsync(CancellationToken cancellationToken)
    {
        _wait.Reset();
        if (Interlocked.CompareExchange(ref _state, Waiting, Empty) != Empty)
        {
            return default;
        }
        _cancellation = cancellationToken.UnsafeRegister(static stream => ((PolledStream)stream!).Interrupt(), this);
        return new ValueTask<int>(this, _wait.Version);
    }

    private void Arrived(bool isPlain)
    {
        _mustDrain |= !isPlain;
        Continue(_isInline);
    }

    private void Continue(bool isInline)
    {
        if (Interlocked.Exchange(ref _state, MayHaveInput) == Waiting)
        {
            _wait.RunContinuationsAsynchronously = !isInline;
            _wait.SetResult(0);
        }
    }
}
