using System.Net.Sockets;
using System.Runtime.CompilerServices;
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

    /// <summary>Whether the state is <see cref="MayHaveInput"/> without an event.</summary>
    private volatile bool _isGuess;

    public PolledStream(Socket socket, SocketPoller poller)
        : base(socket)
    {
        _poller = poller;
        _mustDrain = socket.AddressFamily == AddressFamily.Unix; // A receive stops after passed file descriptors.
        socket.Blocking = false;
        _watch = poller.Watch(socket, Arrived);
    }

    /// <summary>Whether a read continues on the poller's thread. Otherwise it continues on the thread pool.</summary>
    public bool IsInline
    {
        get => _isInline;
        set => _isInline = value;
    }

    /// <summary>Lets the waiting or next read try again. Call it after a close, which causes no event.</summary>
    public void Interrupt()
    {
        _isGuess = true;
        Continue(isInline: false);
    }

    /// <summary>A read into an empty buffer only waits. Rarely, it ends without input.</summary>
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        buffer.IsEmpty ? WaitForInputAsync(cancellationToken) : ReceiveAsync(buffer, cancellationToken);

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

    /// <summary>Peeks if input is uncertain. Otherwise the caller would keep a buffer while it is idle.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<int> WaitForInputAsync(CancellationToken cancellationToken)
    {
        do
        {
            await WaitAsync(cancellationToken).ConfigureAwait(false);
            cancellationToken.ThrowIfCancellationRequested();
        }
        while ((_isGuess || _mustDrain) && !TryReceive([0], SocketFlags.Peek, out _));
        return 0;
    }

    private async ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (TryReceive(buffer.Span, SocketFlags.None, out var bytes))
            {
                return bytes;
            }
            await WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    private bool TryReceive(Span<byte> buffer, SocketFlags flags, out int bytes)
    {
        // The state is cleared first. Otherwise an event during the receive would be lost.
        _isGuess = false;
        Interlocked.Exchange(ref _state, Empty);
        try
        {
            bytes = Socket.Receive(buffer, flags, out var error);
            if (error != SocketError.Success)
            {
                return error == SocketError.WouldBlock ? false : throw new SocketException((int)error);
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            Interrupt(); // Otherwise a later read would wait forever.
            throw new IOException(e.Message, e);
        }
        if (bytes == buffer.Length || _mustDrain)
        {
            Interrupt(); // The rest causes no further event.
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
