using Synod.Contracts;

namespace Synod.Registers.Requests;

/// <summary>
/// The queue of requests from clients. It limits the number and the bytes of all requests in progress, including those
/// that have left the queue. Every request ends through this object.
/// </summary>
internal sealed class RequestInbox(RegisterOptions options, Action wake)
{
    private readonly Mailbox<RegisterRequest> _queue = new(options.RequestsMax, wake);
    private long _bytes;
    private int _count;
    private int _isClosed;

    /// <summary>The requests in progress.</summary>
    public int Count => Volatile.Read(ref _count);

    /// <summary>About how many requests have ended. Threads can overwrite each other's count.</summary>
    public ulong Ended { get; private set; }

    /// <summary>The bytes of their keys and changes.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Queues a request, or lets it fail.</summary>
    public void Post(RegisterRequest request)
    {
        var bytes = SizeOf(request);

        // A caller can submit a request again after its end.
        request.Deadline = null;
        request.Arrival = null;
        request.AwaitedTransaction = null;
        if (Volatile.Read(ref _isClosed) == 1)
        {
            request.Fail(RegisterFailure.NotServing);
        }
        else if (IsTooLarge(request))
        {
            request.Fail(RegisterFailure.TooLarge);
        }
        else if (!TryEnter(bytes))
        {
            request.Fail(RegisterFailure.TooManyRequests);
        }
        else if (!_queue.TryPost(request))
        {
            Fail(request, RegisterFailure.TooManyRequests);
        }
        else if (Volatile.Read(ref _isClosed) == 1)
        {
            // The inbox was closed after the first check. Posting is a full memory fence, so one of the two threads
            // empties the queue.
            Close();
        }
    }

    /// <summary>Takes the oldest request.</summary>
    public bool TryTake(out RegisterRequest request) => _queue.TryTake(out request);

    /// <summary>Ends a request without a result.</summary>
    public void Fail(RegisterRequest request, RegisterFailure failure)
    {
        Leave(request);
        (request as ChangeRequest)?.Window?.Failed(failure);
        request.Fail(failure);
    }

    /// <summary>Hands a change back to its client, because its window is full.</summary>
    public void Return(ChangeRequest request)
    {
        Leave(request);
        request.Window!.Return(request);
    }

    /// <summary>Ends a change.</summary>
    public void End(ChangeRequest request, ReadOnlyMemory<byte> outcome)
    {
        Leave(request);
        request.Done(outcome);
    }

    /// <summary>Ends a read.</summary>
    public void End(ReadRequest request, in RegisterView state)
    {
        Leave(request);
        request.Done(state);
    }

    /// <summary>Ends a scan.</summary>
    public void End(ScanRequest request, IReadOnlyList<ReadOnlyMemory<byte>> keys, ReadOnlyMemory<byte>? next)
    {
        Leave(request);
        request.Done(keys, next);
    }

    /// <summary>Ends a visit.</summary>
    public void End(VisitRequest request, byte[]? next)
    {
        Leave(request);
        request.Done(next);
    }

    /// <summary>Ends a step of a trace.</summary>
    public void End(TraceRequest request, IReadOnlyList<ReadOnlyMemory<byte>> keys)
    {
        Leave(request);
        request.Done(keys);
    }

    /// <summary>Ends a transaction.</summary>
    public void End(TransactionRequest request, IReadOnlyList<ReadOnlyMemory<byte>> outcomes, bool hasCommitted)
    {
        Leave(request);
        (request as ChangesRequest)?.Done(outcomes, hasCommitted);
        (request as ComputeRequest)?.Done();
    }

    /// <summary>Fails all requests in the queue and all later ones, because the node stops.</summary>
    public void Close()
    {
        Interlocked.Exchange(ref _isClosed, 1);
        while (_queue.TryTake(out var request))
        {
            Fail(request, RegisterFailure.NotServing);
        }
    }

    private bool TryEnter(int bytes)
    {
        var before = Interlocked.Add(ref _bytes, bytes) - bytes;
        if (Interlocked.Increment(ref _count) <= options.RequestsMax && before < options.RequestBytesMax)
        {
            return true;
        }
        Leave(bytes);
        return false;
    }

    private void Leave(RegisterRequest request)
    {
        if (request.IsOfClient)
        {
            Leave(SizeOf(request));
            Ended++;
        }
    }

    private void Leave(int bytes)
    {
        Interlocked.Add(ref _bytes, -bytes);
        Interlocked.Decrement(ref _count);
    }

    private bool IsTooLarge(RegisterRequest request) => request switch
    {
        ChangeRequest change =>
            change.Key.Length > options.KeyBytesMax || change.Change.Length > options.ChangeBytesMax,
        ReadRequest read => read.Key.Length > options.KeyBytesMax,
        ScanRequest scan => scan.Prefix.Length > options.KeyBytesMax || scan.From.Length > options.KeyBytesMax + 1,
        TransactionRequest transaction => SizeOf(request) > options.TransactionBytesMax
            || transaction.Keys.Any(key => key.Length > options.KeyBytesMax)
            || (request as ChangesRequest)?.Changes.Any(change => change.Length > options.ChangeBytesMax) == true,
        _ => false,
    };

    private static int SizeOf(RegisterRequest request) => request switch
    {
        ChangeRequest change => change.Key.Length + change.Change.Length,
        ReadRequest read => read.Key.Length,
        ScanRequest scan => scan.Prefix.Length + scan.From.Length,
        TransactionRequest transaction => (int)Math.Min(
            int.MaxValue,
            transaction.KeyBytes + ((request as ChangesRequest)?.Changes.Sum(static c => (long)c.Length) ?? 0)),
        _ => 0,
    };
}
