using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.ExceptionServices;
using Synod.Contracts;

namespace Synod.Transport;

/// <summary>
/// The events for the owner. There is one queue for each kind of lane, so that a heartbeat can overtake a snapshot. The
/// order within a lane is kept. The receive window of each lane limits the queues.
/// </summary>
/// <typeparam name="TLane">The lanes of the transport.</typeparam>
/// <param name="wake">Wakes the owner.</param>
internal sealed class EventQueue<TLane>(Action wake)
    where TLane : class
{
    /// <summary>After this many events, the least urgent lane is served first once, so that no lane starves.</summary>
    private const int TakesPerReversal = 16;

    private readonly ConcurrentQueue<Waiting> _control = new();
    private readonly ConcurrentQueue<Waiting> _data = new();
    private readonly ConcurrentQueue<Waiting> _bulk = new();
    private int _takes;
    private volatile ExceptionDispatchInfo? _fault;

    /// <summary>Adds an event. After the last one the caller must call <see cref="Wake"/>.</summary>
    public void Post(TLane lane, in PeerEvent posted)
    {
        var queue = posted.Lane switch
        {
            PeerLane.Control => _control,
            PeerLane.Data => _data,
            _ => _bulk,
        };
        queue.Enqueue(new Waiting(lane, posted));
    }

    /// <summary>
    /// Reports a bug in the links themselves. The owner gets the exception instead of its next event.
    /// </summary>
    public void Fault(Exception fault)
    {
        _fault = ExceptionDispatchInfo.Capture(fault);
        wake();
    }

    public void Wake() => wake();

    /// <summary>
    /// Takes the next event of the lanes up to <paramref name="upTo"/>. Only the owner's thread calls it.
    /// </summary>
    public bool TryTake(PeerLane upTo, [NotNullWhen(true)] out TLane? lane, out PeerEvent taken)
    {
        _fault?.Throw();
        _takes = (_takes + 1) % TakesPerReversal;
        var found = _takes == 0
            ? TryTakeBulk(upTo, out var waiting) || TryTakeData(upTo, out waiting) || _control.TryDequeue(out waiting)
            : _control.TryDequeue(out waiting) || TryTakeData(upTo, out waiting) || TryTakeBulk(upTo, out waiting);
        (lane, taken) = (waiting.Lane, waiting.Event);
        return found;
    }

    private bool TryTakeData(PeerLane upTo, out Waiting waiting)
    {
        waiting = default;
        return upTo >= PeerLane.Data && _data.TryDequeue(out waiting);
    }

    private bool TryTakeBulk(PeerLane upTo, out Waiting waiting)
    {
        waiting = default;
        return upTo >= PeerLane.Bulk && _bulk.TryDequeue(out waiting);
    }

    private readonly record struct Waiting(TLane Lane, PeerEvent Event);
}
