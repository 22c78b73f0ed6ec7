using Synod.Transport.ZeroMq.Native;

namespace Synod.Transport.ZeroMq.Links;

/// <summary>
/// Serves all ZeroMQ sockets of a node. Only one thread at a time may use a socket, so every access holds one lock. The
/// thread of the loop waits for input and timers. A thread that sends frames passes them to libzmq itself if the lock
/// is free, which saves a thread switch; otherwise the holder of the lock does it.
/// </summary>
internal sealed class SocketLoop : IDisposable
{
    /// <summary>
    /// The delay before the loop sends again to a connection at its high-water mark. A ROUTER socket does not report
    /// when one of its connections has room again.
    /// </summary>
    private static readonly TimeSpan FullRetryDelay = TimeSpan.FromMilliseconds(2);

    /// <summary>The longest wait without a timer.</summary>
    private static readonly TimeSpan WaitMost = TimeSpan.FromHours(1);

    private readonly Lock _gate = new();
    private readonly List<Port> _ports = [];
    private readonly ZmqContext _context = new();
    private readonly Waker _waker;
    private readonly Thread _thread;
    private ZmqPollItem[] _watched = [];
    private bool _arePortsChanged = true;
    private bool _isFull;
    private int _isDue;
    private volatile bool _isStopping;

    public SocketLoop(string name)
    {
        _waker = new Waker(_context);
        _ports.Add(_waker);
        _thread = new Thread(Run) { Name = name, IsBackground = true };
    }

    public ZmqContext Context => _context;

    /// <summary>
    /// Sends queued frames of all sessions. Returns false if libzmq accepts no more for one of them. Called with the
    /// lock.
    /// </summary>
    public required Func<bool> SendAll { get; init; }

    /// <summary>Runs due timers, and returns the time until the next one. Called with the lock.</summary>
    public required Func<TimeSpan> RunTimers { get; init; }

    /// <summary>Called when the loop's own thread ends because of a bug.</summary>
    public required Action<Exception> Fault { get; init; }

    public void Start() => _thread.Start();

    /// <summary>Makes the loop look at its timers again.</summary>
    public void Wake() => _waker.Wake();

    /// <summary>Adds a socket. Called with the lock, or before the start.</summary>
    public void Add(Port port)
    {
        _ports.Add(port);
        _arePortsChanged = true;
        _waker.Wake();
    }

    /// <summary>
    /// Closes a socket at the next turn, when the loop is not waiting for input. Called with the lock.
    /// </summary>
    public void Retire(Port port, TimeSpan linger)
    {
        port.Retire(linger);
        _arePortsChanged = true;
        _waker.Wake();
    }

    /// <summary>Runs an action with the lock, and then sends what it has queued.</summary>
    public void Do(Action action)
    {
        lock (_gate)
        {
            action();
        }
        Signal();
    }

    /// <summary>
    /// Sends queued frames. If another thread holds the lock, that thread looks for them again after releasing it.
    /// </summary>
    public void Signal()
    {
        Interlocked.Exchange(ref _isDue, 1);
        while (Volatile.Read(ref _isDue) != 0 && _gate.TryEnter())
        {
            try
            {
                Interlocked.Exchange(ref _isDue, 0);
                Work();
                if (_isFull)
                {
                    _waker.Wake();
                }
            }
            finally
            {
                _gate.Exit();
            }
            Interlocked.MemoryBarrier();
        }
    }

    /// <summary>
    /// Ends the thread and closes all sockets. It waits until sent messages are delivered, at most for the linger time.
    /// </summary>
    public void Dispose()
    {
        _isStopping = true;
        _waker.Wake();
        if (_thread.IsAlive)
        {
            _thread.Join();
        }
        lock (_gate)
        {
            Close(_ports);
            _ports.Clear();
            _waker.Dispose();
        }
        _context.Dispose();
    }

    private void Run()
    {
        try
        {
            while (!_isStopping)
            {
                TimeSpan wait;
                lock (_gate)
                {
                    MarkReadable();
                    Work();
                    wait = RunTimers();
                    if (_arePortsChanged || _ports.Exists(static port => port.IsTouched))
                    {
                        wait = TimeSpan.Zero;
                    }
                    else if (_isFull && wait > FullRetryDelay)
                    {
                        wait = FullRetryDelay;
                    }
                    CloseRetired();
                }
                // A thread that could not take the lock has left its frames for this thread to send.
                Interlocked.MemoryBarrier();
                if (Volatile.Read(ref _isDue) != 0)
                {
                    Signal();
                }
                // This turn may have consumed the wake signal of Dispose.
                Wait(_isStopping ? TimeSpan.Zero : wait);
            }
        }
        catch (Exception fault)
        {
            Fault(fault);
        }
    }

    /// <summary>Sends and receives until there is no further input.</summary>
    private void Work()
    {
        bool hadInput;
        do
        {
            _isFull = !SendAll();
            hadInput = false;
            for (var index = 0; index < _ports.Count; index++)
            {
                var port = _ports[index];
                if (port.IsTouched && !port.IsRetired)
                {
                    port.IsTouched = false;
                    hadInput |= port.Drain();
                }
            }
        }
        while (hadInput);
    }

    private void MarkReadable()
    {
        for (var index = 0; index < _watched.Length; index++)
        {
            _ports[index].IsTouched |= _watched[index].Occurred != 0;
        }
    }

    private void CloseRetired()
    {
        if (!_arePortsChanged)
        {
            return;
        }
        _arePortsChanged = false;
        Close(_ports.FindAll(static port => port.IsRetired));
        _ports.RemoveAll(static port => port.IsRetired);
        _watched = [.. _ports.Select(
            port => new ZmqPollItem { FileDescriptor = port.FileDescriptor, Events = LibZmq.PollIn })];
    }

    private static void Close(List<Port> ports)
    {
        // A monitor must end before the socket that reads its events; otherwise a thread of libzmq could block on it.
        ports.ForEach(static port => port.EndMonitor());
        ports.ForEach(static port => port.Socket.Close(port.Linger));
    }

    /// <summary>
    /// Waits for the file descriptors. The sockets themselves are not used, so that other threads can send meanwhile.
    /// </summary>
    private unsafe void Wait(TimeSpan time)
    {
        var milliseconds = (long)Math.Ceiling((time < WaitMost ? time : WaitMost).TotalMilliseconds);
        fixed (ZmqPollItem* items = _watched)
        {
            // An error can only be an interruption by a signal; the next turn then finds nothing to do.
            _ = LibZmq.Poll(items, _watched.Length, milliseconds);
        }
    }
}
