using Synod.Transport.ZeroMq.Native;

namespace Synod.Transport.ZeroMq.Links;

/// <summary>Interrupts the loop while it waits: a pair of sockets inside the process.</summary>
internal sealed class Waker : Port, IDisposable
{
    private const string Endpoint = "inproc://synod.wake";

    private readonly Lock _gate = new();
    private readonly ZmqSocket _sender;
    private bool _isDisposed;
    private int _isWoken;

    public Waker(ZmqContext context)
        : base(new ZmqSocket(context, ZmqSocketType.Pair))
    {
        Socket.Bind(Endpoint);
        _sender = new ZmqSocket(context, ZmqSocketType.Pair);
        _sender.Connect(Endpoint);
    }

    public void Wake()
    {
        if (Interlocked.Exchange(ref _isWoken, 1) != 0)
        {
            return;
        }
        lock (_gate)
        {
            if (!_isDisposed)
            {
                _sender.TrySend([]);
            }
        }
    }

    public override bool Drain()
    {
        while (Socket.TryReceive(Blocks, out _))
        {
        }
        // The flag is cleared last. Otherwise it could stay set without a message, and Wake would never send again.
        // A skipped Wake is harmless, because the loop checks its timers and its stop flag after this call.
        Interlocked.Exchange(ref _isWoken, 0);
        return false;
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _sender.Close(TimeSpan.Zero);
        }
    }
}
