using Synod.Paxos;
using Synod.Registers.Contents;
using Synod.Registers.Requests;

namespace Synod.Registers.Transactions;

/// <summary>A client's transaction over all its attempts. It ends its request once.</summary>
internal sealed class ClientTransaction(
    TransactionExchange exchange, TransactionRequest request, Instant deadline, Instant deadlineMax)
{
    private long _heldBytes;
    private ulong[] _pinned = [];

    /// <summary>Since when its computation waits for the processor, or null. It is never in the future.</summary>
    private Instant? _postponedAt;

    public TransactionRequest Request => request;

    public Instant Deadline { get; private set; } = deadline;

    /// <summary>Whether it is small, and ends within about the <see cref="RegisterRequest.Patience"/>.</summary>
    public bool IsPrompt { get; set; }

    /// <summary>Whether a Commit was sent that is not known to have failed.</summary>
    public bool MayHaveCommitted { get; set; }

    /// <summary>Its entry in the list of the exchange.</summary>
    public LinkedListNode<ClientTransaction>? Place { get; set; }

    /// <summary>
    /// A transaction that fills its window gets the most time, because its further steps wait for the links. Each step
    /// still times out without progress.
    /// </summary>
    public void ProlongIfFull(StepWindow window)
    {
        if (!window.HasRoom)
        {
            Deadline = deadlineMax;
            IsPrompt = false;
        }
    }

    /// <summary>
    /// Sends a step. The commit of a prompt transaction gets half of the patience beyond the deadline, because its
    /// timeout leaves the outcome unknown.
    /// </summary>
    public void Send(RegisterRequest step, bool hasDeadline, bool isCommit = false)
    {
        step.Arrival = request.Arrival;
        if (IsPrompt && (hasDeadline || isCommit))
        {
            step.Patience = request.Patience;
        }
        exchange.Send(step, hasDeadline ? Deadline : IsPrompt && isCommit ? Deadline + (request.Patience / 2) : null);
    }

    /// <summary>Whether a part of its time is over.</summary>
    public bool HasUsed(double share) => exchange.Now - request.Arrival >= (Deadline - request.Arrival) * share;

    /// <summary>Counts the bytes of values and outcomes. Returns null, or why they cannot be kept.</summary>
    public RegisterFailure? Hold(long bytes)
    {
        if (Place is null)
        {
            return RegisterFailure.NotServing;
        }
        _heldBytes += bytes;
        exchange.HeldBytes += bytes;
        return _heldBytes > exchange.Options.TransactionBytesMax ? RegisterFailure.TooLarge
            : exchange.HeldBytes - _heldBytes > exchange.Options.RequestBytesMax ? RegisterFailure.TooManyRequests
            : null;
    }

    /// <summary>Keeps the tombstones of all keys, for the reason of a <see cref="WatchRequest"/>.</summary>
    public void Pin()
    {
        _pinned = [.. request.Keys.Select(static key => KeyHash.Of(key.Span))];
        exchange.Pin(_pinned, 1);
    }

    /// <summary>Discards what an attempt has kept.</summary>
    public void Reset()
    {
        exchange.Pin(_pinned, -1);
        exchange.HeldBytes -= _heldBytes;
        (_heldBytes, _pinned) = (0, []);
    }

    /// <summary>Whether the request still computes on another thread. Then the owner continues later.</summary>
    public bool WaitsForResults(StepOwner owner, RegisterView[] states)
    {
        var waits = Place is not null && ((ComputeRequest)request).IsComputing(states);
        if (waits)
        {
            exchange.ContinueLater(owner);
        }
        return waits;
    }

    /// <summary>Whether other computations have used the slice of this turn. Then the owner continues later.</summary>
    public bool WaitsForProcessor(StepOwner owner)
    {
        var waits = Place is not null && exchange.Serving?.Context.Slice.IsOver() == true;
        if (waits)
        {
            _postponedAt ??= exchange.Now;
            exchange.Postpone(owner);
        }
        return waits;
    }

    /// <summary>Returns null, or why the results cannot be written.</summary>
    public RegisterFailure? Compute(RegisterView[] states, out IReadOnlyList<ChangeResult>? results)
    {
        var compute = (ComputeRequest)request;
        if (Place is null)
        {
            results = null; // The client has a failure, so the transaction must not commit.
            return RegisterFailure.NotServing;
        }
        var waited = exchange.Now - (_postponedAt ?? exchange.Now);
        Check.That(waited >= TimeSpan.Zero);
        _postponedAt = null;
        if (waited > (Deadline - request.Arrival) / 2)
        {
            results = null; // Otherwise each transaction of a long queue would compute, and then time out.
            return RegisterFailure.TooManyRequests;
        }
        try
        {
            results = compute.Compute(states);
        }
#pragma warning disable CA1031 // The client gets the failure. Its defect must not stop the node.
        catch (Exception)
#pragma warning restore CA1031
        {
            results = null;
            return RegisterFailure.ChangeFailed;
        }
        var writes = results?.Where(static result => result.Writes).Select(static r => r.Payload?.Length ?? 0).ToList();
        return writes is null ? null
            : results!.Count != states.Length || (compute.IsReadOnly && writes.Count > 0) ? RegisterFailure.ChangeFailed
            : writes.Exists(bytes => bytes > exchange.Options.PayloadBytesMax) ? RegisterFailure.TooLarge
            : Hold(writes.Sum(static bytes => (long)bytes));
    }

    public void End(IReadOnlyList<ReadOnlyMemory<byte>> outcomes, bool hasCommitted)
    {
        if (TryLeave())
        {
            exchange.Counters.Transactions++;
            exchange.Inbox.End(request, outcomes, hasCommitted);
        }
    }

    /// <summary>Ends with the failure of a step. An unknown step before the commit changes no content.</summary>
    public void FailWith(RegisterFailure? failureOfStep) => Fail(failureOfStep is null or RegisterFailure.Unknown
        ? exchange.Serving?.Context.TimeoutOf(request) ?? RegisterFailure.NoQuorum
        : failureOfStep.Value);

    /// <param name="failure">The reason if the transaction has certainly changed nothing.</param>
    public void Fail(RegisterFailure failure)
    {
        if (TryLeave())
        {
            var isUnknown = MayHaveCommitted && request is not ComputeRequest { IsReadOnly: true };
            exchange.Counters.Unknown += isUnknown ? 1 : 0;
            exchange.Counters.Failed += isUnknown ? 0 : 1;
            exchange.Inbox.Fail(request, isUnknown ? RegisterFailure.Unknown : failure);
        }
    }

    private bool TryLeave()
    {
        Reset();
        var place = Place;
        place?.List!.Remove(place);
        Place = null;
        return place is not null;
    }
}
