using System.Collections.Concurrent;

namespace Synod.Paxos.Drivers;

/// <summary>
/// Takes requests from any thread, and ends each one at its deadline unless the driver was quicker. A request is either
/// refused with an exception, or gets an outcome.
/// </summary>
internal sealed class OpenRequests
{
    private sealed class Arrival(Request request, Action<Request> begin)
    {
        private bool _isTaken;

        public Request Request => request;

        public Action<Request> Begin => begin;

        /// <summary>Only one thread succeeds: that of the turn, or that of the caller after a stop.</summary>
        public bool TryTake() => !Interlocked.Exchange(ref _isTaken, true);
    }

    private readonly ConcurrentQueue<Arrival> _arrived = new();
    private readonly Queue<Request> _begun = new();
    private int _count;
    private Exception? _failure;

    public bool HasArrivals => !_arrived.IsEmpty;

    private bool IsStopped => Volatile.Read(ref _failure) is not null;

    public void Add(Action<Request> begin, Action<Outcome> ended)
    {
        ThrowIfStopped();
        if (Interlocked.Increment(ref _count) > Driver.RequestsMax)
        {
            Interlocked.Decrement(ref _count);
            throw new InvalidOperationException(
                $"{Driver.RequestsMax} requests are open. Call Turn in a loop, and wait for some outcomes.");
        }
        var request = new Request(outcome =>
        {
            Interlocked.Decrement(ref _count);
            ended(outcome);
            // A callback that has stopped the driver may have disposed the store, so the turn must not go on.
            ThrowIfStopped();
        });
        var arrival = new Arrival(request, begin);
        _arrived.Enqueue(arrival);
        // The last turn may have ended all requests just before this one was added.
        if (IsStopped && arrival.TryTake())
        {
            ThrowIfStopped();
        }
    }

    public void BeginArrivals(Instant deadline)
    {
        for (var left = _arrived.Count; left > 0 && TakeArrival() is { } arrival; left--)
        {
            arrival.Request.Deadline = deadline;
            _begun.Enqueue(arrival.Request);
            arrival.Begin(arrival.Request);
        }
    }

    public void Expire(Instant now, Func<string> reason)
    {
        while (_begun.TryPeek(out var oldest) && (oldest.HasEnded || oldest.Deadline <= now))
        {
            _begun.Dequeue();
            if (!oldest.HasEnded)
            {
                oldest.Fail(reason());
            }
        }
    }

    /// <summary>Refuses new requests, and ends all open ones, even if their callbacks throw.</summary>
    /// <param name="failure">The cause. The first one stays.</param>
    /// <returns>The exceptions of the callbacks, except those that only report this stop.</returns>
    public List<Exception> Stop(Exception failure)
    {
        failure = Interlocked.CompareExchange(ref _failure, failure, null) ?? failure;
        while (TakeArrival() is { } arrival)
        {
            _begun.Enqueue(arrival.Request);
        }
        List<Exception> thrown = [];
        while (_begun.TryDequeue(out var request))
        {
            try
            {
                request.Fail($"The member has stopped: {failure.Message}");
            }
            catch (Exception e)
            {
                thrown.Add(e);
            }
        }
        return thrown.FindAll(e => e.InnerException != failure);
    }

    public void ThrowIfStopped()
    {
        if (IsStopped)
        {
            throw new InvalidOperationException("The member has stopped. Reopen its store for a new driver.", _failure);
        }
    }

    private Arrival? TakeArrival()
    {
        while (_arrived.TryDequeue(out var arrival))
        {
            if (arrival.TryTake())
            {
                return arrival;
            }
        }
        return null;
    }
}
