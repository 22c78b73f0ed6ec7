using Synod.Paxos;
using Synod.Paxos.Transactions;
using Synod.Registers.Contents;
using Synod.Registers.Requests;

namespace Synod.Registers.Transactions;

/// <summary>Why a request waits. It stays with the request while the request is repeated.</summary>
/// <param name="Obstacle">The transaction that holds the register.</param>
/// <param name="Since">When the request has first met that transaction.</param>
internal sealed record Blockage(Intent Obstacle, Instant Since);

/// <summary>
/// The requests that wait for a transaction. They are repeated when this node's acceptor sees its end. The acceptor can
/// miss that, so they are also repeated regularly. The limits on requests in progress bound their number.
/// </summary>
internal sealed class BlockedRequests(TransactionExchange exchange)
{
    private static readonly TimeSpan RepeatEvery = TimeSpan.FromMilliseconds(20);

    private readonly SortedDictionary<ulong, List<RegisterRequest>> _waiting = [];
    private readonly List<RegisterRequest> _paused = [];
    private List<RegisterRequest> _woken = [];
    private Instant _repeatAt = Instant.Never;

    public bool IsEmpty => _waiting.Count == 0 && _paused.Count == 0;

    public bool HasWoken => _woken.Count > 0;

    public Instant Next => IsEmpty ? Instant.Never : _repeatAt;

    /// <summary>Lets a request wait. It has changed nothing.</summary>
    public void Add(Instant now, RegisterRequest request, ReadOnlyMemory<byte> key, Intent obstacle, Instant deadline)
    {
        if (request.Blockage?.Obstacle.Transaction != obstacle.Transaction)
        {
            request.Blockage = new Blockage(obstacle, now);
        }
        request.Deadline = deadline;
        var hash = KeyHash.Of(key.Span);
        exchange.RecoverIfAbandoned(key, obstacle, request.Blockage.Since, exchange.Options.TimeoutOf(request));
        if (exchange.ObstacleOf(key.Span) != obstacle.Transaction)
        {
            _woken.Add(request);
            return;
        }
        _repeatAt = IsEmpty ? now + RepeatEvery : _repeatAt;
        if (!_waiting.TryGetValue(hash, out var requests))
        {
            _waiting.Add(hash, requests = []);
        }
        requests.Add(request);
    }

    /// <summary>Repeats a request after a pause. It has changed nothing.</summary>
    public void Pause(Instant now, RegisterRequest request, Instant deadline)
    {
        request.Deadline = deadline;
        _repeatAt = IsEmpty ? now + RepeatEvery : _repeatAt;
        _paused.Add(request);
    }

    /// <summary>Repeats a request in the next turn.</summary>
    public void Repeat(RegisterRequest request, Instant deadline)
    {
        request.Deadline = deadline;
        _woken.Add(request);
    }

    /// <summary>This node's acceptor has accepted a value of a register.</summary>
    public void Accepted(ulong hash, in TransactionState state)
    {
        if (_waiting.TryGetValue(hash, out var requests)
            && requests[0].Blockage!.Obstacle.Transaction != state.Obstacle?.Transaction)
        {
            _woken.AddRange(requests);
            _waiting.Remove(hash);
        }
    }

    /// <summary>Repeats the due requests, oldest first. Locks come last, because they would block the others.</summary>
    public void Turn(Instant now)
    {
        if (now >= Next)
        {
            WakeAll();
        }
        if (!HasWoken)
        {
            return;
        }
        foreach (var request in TakeWoken().OrderBy(static request => (request is StepRequest, request.Deadline)))
        {
            if (request.Deadline <= now)
            {
                exchange.Counters.Failed += request.IsOfClient ? 1 : 0;
                exchange.Inbox.Fail(request, RegisterFailure.TooManyRequests);
            }
            else
            {
                exchange.Send(request, request.Deadline);
            }
        }
    }

    public void WakeAll()
    {
        foreach (var requests in _waiting.Values)
        {
            _woken.AddRange(requests);
        }
        _waiting.Clear();
        _woken.AddRange(_paused);
        _paused.Clear();
    }

    public void Fail(RegisterFailure failure)
    {
        WakeAll();
        TakeWoken().ForEach(request => exchange.Inbox.Fail(request, failure));
    }

    private List<RegisterRequest> TakeWoken()
    {
        (var woken, _woken) = (_woken, []);
        return woken;
    }
}
