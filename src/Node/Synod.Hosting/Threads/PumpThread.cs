using Synod.Contracts;
using Synod.Node.Machines;
using Synod.Paxos;

namespace Synod.Hosting.Threads;

/// <summary>
/// Runs the turns of one actor on its own thread. A turn gets the current time, processes the actor's inputs, and
/// returns the time of the next timer. The thread then sleeps until that time, or until it is woken.
/// </summary>
/// <remarks>
/// Several wakes between two turns cause one turn. If a turn throws, the fault is reported and the thread ends, because
/// an actor with a broken invariant must not continue.
/// </remarks>
internal sealed class PumpThread : IActor
{
    /// <summary>The longest sleep.</summary>
    private static readonly TimeSpan SleepMax = TimeSpan.FromSeconds(10);

    private readonly Func<Instant, Instant> _turn;
    private readonly Action<PumpThread, Exception> _faulted;
    private readonly MonotonicClock _clock;
    private readonly Thread _thread;
    private readonly WakeSignal _signal;
    private readonly Lock _turning = new();

    /// <summary>When the thread wakes by itself. It is null while no other thread may run a turn.</summary>
    private Instant? _due;

    private bool _hasFailed;
    private int _stopping;
    private long _lastTurn;

    /// <summary>Creates the thread; <see cref="Start"/> starts it.</summary>
    /// <param name="name">The actor's name, for the thread and the log.</param>
    /// <param name="clock">The clock for the turns.</param>
    /// <param name="turn">One turn of the actor.</param>
    /// <param name="faulted">Called with the exception of a turn, on the thread of that turn.</param>
    /// <param name="signal">The signal to sleep on, which this object disposes; null for the default.</param>
    public PumpThread(
        string name, MonotonicClock clock, Func<Instant, Instant> turn, Action<PumpThread, Exception> faulted,
        WakeSignal? signal = null)
    {
        _signal = signal ?? WakeSignal.Create();
        Name = name;
        _clock = clock;
        _turn = turn;
        _faulted = faulted;
        _thread = new Thread(Run) { Name = name, IsBackground = true };
    }

    /// <summary>The actor's name.</summary>
    public string Name { get; }

    /// <summary>The start of the last turn. Any thread may read it.</summary>
    public Instant LastTurn => new(Volatile.Read(ref _lastTurn));

    /// <summary>Starts to run turns.</summary>
    public void Start() => _thread.Start();

    /// <summary>Causes a turn that begins after this call. Any thread may call it.</summary>
    public void Wake() => _signal.Set();

    /// <summary>
    /// Runs a turn on the calling thread, which saves a thread switch. If a turn is in progress, it wakes the actor
    /// instead. Use it only for an actor whose turns are short and never block.
    /// </summary>
    public void TurnOrWake() => TurnOrWake(_turn);

    /// <summary>Like <see cref="TurnOrWake()"/>, with another turn. That turn declines by returning its time.</summary>
    public void TurnOrWake(Func<Instant, Instant> turn)
    {
        if (!ThreadPolicy.RunsInline || _turning.IsHeldByCurrentThread || !_turning.TryEnter())
        {
            Wake();
            return;
        }
        bool needsThread;
        try
        {
            needsThread = _due is not { } due || TryTurn(turn) is not { } next || next < due;
        }
        finally
        {
            _turning.Exit();
        }
        if (needsThread)
        {
            Wake();
        }
    }

    /// <summary>Ends the thread after one more turn.</summary>
    /// <param name="timeout">How long to wait for the end.</param>
    /// <returns>Whether the thread has ended.</returns>
    public bool Stop(TimeSpan timeout)
    {
        Volatile.Write(ref _stopping, 1);
        Wake();
        return !_thread.IsAlive || (Thread.CurrentThread != _thread && _thread.Join(timeout));
    }

    /// <inheritdoc/>
    public void Dispose() => _signal.Dispose();

    private void Run()
    {
        while (true)
        {
            // Reset the signal before reading _stopping; otherwise a stop between the two would not end the next
            // sleep. Read _stopping before the turn, so that one whole turn runs after everything that was done
            // before Stop.
            _signal.Reset();
            var isLast = Volatile.Read(ref _stopping) == 1;
            Instant? due;
            lock (_turning)
            {
                var next = TryTurn(_turn);
                _due = due = isLast ? null : next;
            }
            if (due is null)
            {
                return;
            }
            SleepUntil(due.Value);
        }
    }

    /// <summary>Returns the time of the next turn; null if this turn or an earlier one has failed.</summary>
    private Instant? TryTurn(Func<Instant, Instant> turn)
    {
        if (_hasFailed)
        {
            return null;
        }
        try
        {
            var now = _clock.Now;
            Volatile.Write(ref _lastTurn, now.Nanoseconds);
            return turn(now);
        }
#pragma warning disable CA1031 // Every exception of a turn ends the node.
        catch (Exception e)
#pragma warning restore CA1031
        {
            _hasFailed = true;
            _faulted(this, e);
            return null;
        }
    }

    // The thread sleeps without spinning. A machine with several nodes has fewer cores than actor threads, so a
    // spinning thread could occupy the core of the thread that it waits for.
    private void SleepUntil(Instant next)
    {
        var rest = next == Instant.Never ? SleepMax : next - _clock.Now;
        if (rest > TimeSpan.Zero)
        {
            _signal.Wait(rest < SleepMax ? rest : SleepMax);
        }
    }
}
