using System.Collections.Concurrent;

namespace Synod.Paxos.Drivers;

/// <summary>Takes requests from any thread, and ends each one at its deadline unless the driver was quicker.</summary>
internal sealed class OpenRequests
{
    private readonly ConcurrentQueue<(Request Request, Action<Request> Begin)> _arrived = new();
    private readonly Queue<Request> _begun = new();
    private int _count;

    public bool HasArrivals => !_arrived.IsEmpty;

    public void Add(Action<Request> begin, Action<Outcome> ended)
    {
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
        });
        _arrived.Enqueue((request, begin));
    }

    public void BeginArrivals(Instant deadline)
    {
        for (var left = _arrived.Count; left > 0 && _arrived.TryDequeue(out var arrival); left--)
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

    /// <summary>Ends all requests, even if their callbacks throw. A callback that tries again does so.</summary>
    /// <returns>The exceptions of the callbacks.</returns>
    public List<Exception> FailAll(string reason)
    {
        while (_arrived.TryDequeue(out var arrival))
        {
            _begun.Enqueue(arrival.Request);
        }
        List<Exception> thrown = [];
        while (_begun.TryDequeue(out var request))
        {
            try
            {
                request.Fail(reason);
            }
            catch (Exception e)
            {
                thrown.Add(e);
            }
        }
        return thrown;
    }
}
