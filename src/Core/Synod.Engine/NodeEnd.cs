using Synod.Paxos;

namespace Synod.Engine;

/// <summary>Whether a node ends, by a stop or by a fault. Neither is ever taken back. Any thread may use it.</summary>
internal sealed class NodeEnd(INodeObserver observer, NodeWakes wakes)
{
    private static readonly TimeSpan AfterFaultTick = TimeSpan.FromMilliseconds(1);

    private FaultReport? _fault;
    private volatile bool _isStopping;

    /// <summary>The first fault, or null.</summary>
    public string? Fault => Volatile.Read(ref _fault)?.Why;

    public Exception? FaultCause => Volatile.Read(ref _fault)?.Cause;

    public bool IsStopping => _isStopping;

    public bool IsEnding => _isStopping || Fault is not null;

    public void Stop()
    {
        _isStopping = true;
        Interlocked.MemoryBarrier(); // See StateMachineNode.Post.
        wakes.Core();
        wakes.Apply();
    }

    /// <summary>
    /// Any exception in a turn is a fault of the node. If only that actor stopped, the others would continue without
    /// it, and clients would wait for answers that never come.
    /// </summary>
    public Instant Guarded(Func<Instant, Instant> turn, Instant now)
    {
        try
        {
            return turn(now);
        }
#pragma warning disable CA1031 // The exception is reported, and the node ends.
        catch (Exception broken)
#pragma warning restore CA1031
        {
            SetFault(broken.ToString(), broken);
            // In its next turns the actor ends the waiting requests. Each request ends only once, even if its end
            // method throws.
            return now + AfterFaultTick;
        }
    }

    public void SetFault(string why, Exception? cause = null)
    {
        // The exchange is a full memory fence: see StateMachineNode.Post.
        if (Interlocked.CompareExchange(ref _fault, new(why, cause), null) is null)
        {
            observer.Fault(why);
            wakes.Core();
            wakes.Apply();
        }
    }

    /// <summary>One object, so that no thread sees a fault without its cause.</summary>
    private sealed record FaultReport(string Why, Exception? Cause);
}
