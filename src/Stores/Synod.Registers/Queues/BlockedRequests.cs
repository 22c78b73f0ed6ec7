using Synod.Paxos;
using Synod.Paxos.Transactions;
using Synod.Registers.Contents;
using Synod.Registers.Core;
using Synod.Registers.Requests;
using Synod.Registers.Transactions;

namespace Synod.Registers.Queues;

/// <summary>
/// The requests of this node that wait for a transaction, or for an older request. They are repeated when this node's
/// acceptor sees the end of the transaction, or when the owner calls them. They are also repeated regularly, which
/// keeps their <see cref="WaitingPlaces"/>. The limits on requests in progress bound their number.
/// </summary>
internal sealed class BlockedRequests(TransactionExchange exchange)
{
    /// <summary>A transaction needs so many requests in a row until its commit.</summary>
    private const int RequestsOfTransaction = 4;

    /// <summary>A change can wait for the one that its node has forwarded before.</summary>
    private const int RequestsOfChange = 2;

    /// <summary>A change needs this part of its time for the disks and the processor of a busy cluster.</summary>
    private const double LocalShare = 0.1;

    private static readonly TimeSpan CheckEvery = TimeSpan.FromMilliseconds(20);

    private readonly KeyTable<BlockedKey> _table = new();
    private readonly List<BlockedKey> _keys = [];
    private readonly Queue<BlockedKey> _woken = new();

    /// <summary>The requests that wait for the time of day.</summary>
    private readonly List<RegisterRequest> _paused = [];

    public bool HasKeys => _keys.Count > 0;

    public bool HasWoken => _woken.Count > 0;

    public Instant Next { get; private set; } = Instant.Never;

    /// <summary>Lets a request wait. It has changed nothing.</summary>
    /// <param name="now">The current time.</param>
    /// <param name="request">The request, with its deadline.</param>
    /// <param name="key">Its register.</param>
    /// <param name="obstacle">The transaction that holds the register; null if an older request is first.</param>
    public void Add(Instant now, RegisterRequest request, ReadOnlyMemory<byte> key, Intent? obstacle)
    {
        var hash = KeyHash.Of(key.Span);
        if (_table.Find(hash, key.Span) is not { } blocked)
        {
            blocked = new BlockedKey(key, hash);
            _table.Add(blocked);
            _keys.Add(blocked);
        }

        // The key leaves the table while its requests are repeated, so they carry the time for which it has waited.
        blocked.SetObstacle(request.AwaitedTransaction == obstacle?.Transaction ? request.AwaitsSince : now, obstacle);
        request.AwaitedTransaction = obstacle?.Transaction;
        request.AwaitsSince = blocked.Since;
        blocked.Underway = blocked.Underway == request ? null : blocked.Underway;
        blocked.Add(request);
        blocked.RepeatAt = Instant.Min(blocked.RepeatAt, now + exchange.Options.ForwardPatience);
        Next = Instant.Min(Next, now + CheckEvery);
        RecoverIfAbandoned(blocked);
        if (obstacle is not null && exchange.ObstacleOf(key.Span) != obstacle.Value.Transaction)
        {
            Wake(blocked);
        }
    }

    /// <summary>Lets a new lock wait without an attempt, if this node has other locks that wait for the key.</summary>
    public bool TryJoin(StepRequest step)
    {
        if (Find(step.Key.Span) is not { HasLock: true } blocked)
        {
            return false;
        }

        blocked.Add(step);
        return true;
    }

    /// <summary>A lock that can have waited here has its answer.</summary>
    public void Ended(StepRequest step)
    {
        if (Find(step.Key.Span) is { } blocked && blocked.Underway == step)
        {
            blocked.Underway = null;
            Wake(blocked);
        }
    }

    /// <summary>Repeats a request at the next check. It has changed nothing.</summary>
    public void Pause(Instant now, RegisterRequest request)
    {
        _paused.Add(request);
        Next = Instant.Min(Next, now + CheckEvery);
    }

    /// <summary>This node's acceptor has accepted a value of a register.</summary>
    public void Accepted(Instant now, ReadOnlySpan<byte> key, ulong hash, in TransactionState state)
    {
        if (_table.Find(hash, key) is { } blocked && state.Obstacle?.Transaction != blocked.Obstacle?.Transaction)
        {
            // The acceptor reuses the memory of the value.
            var primary = state.Obstacle?.Primary is { } name ? new Value(name.Span.ToArray()) : default(Value?);
            blocked.SetObstacle(now, state.Obstacle is { } obstacle ? obstacle with { Primary = primary } : null);
            Wake(blocked);
        }
    }

    public void Wake(ReadOnlySpan<byte> key, ulong hash)
    {
        if (_table.Find(hash, key) is { } blocked)
        {
            Wake(blocked);
        }
    }

    /// <summary>Lets the next turn check all requests.</summary>
    public void CheckAt(Instant now) => Next = HasKeys ? now : Next;

    public void Turn(RegisterContext context)
    {
        if (context.Now >= Next)
        {
            Check(context);
        }

        while (_woken.TryDequeue(out var blocked))
        {
            blocked.IsWoken = false;
            RefuseLate(context, blocked);
            blocked.RepeatAt = context.Now + exchange.Options.ForwardPatience;
            blocked.TakeNext(withLock: !IsAboutToBeFree(blocked)).ForEach(exchange.Repeat);
        }
    }

    public void Fail(RegisterFailure failure)
    {
        List<RegisterRequest> all = [.. _paused, .. _keys.SelectMany(static blocked => blocked.Take(static _ => true))];
        _paused.Clear();
        all.ForEach(request => exchange.Inbox.Fail(request, failure));
    }

    private BlockedKey? Find(ReadOnlySpan<byte> key) => HasKeys ? _table.Find(KeyHash.Of(key), key) : null;

    private void Wake(BlockedKey blocked)
    {
        if (!blocked.IsWoken)
        {
            blocked.IsWoken = true;
            _woken.Enqueue(blocked);
        }
    }

    /// <summary>A repetition would only delay the steps of this node's own transaction.</summary>
    private bool IsAboutToBeFree(BlockedKey blocked) =>
        blocked.Obstacle is { } obstacle && exchange.Advances(obstacle.Transaction);

    private void Check(RegisterContext context)
    {
        foreach (var blocked in _keys)
        {
            RefuseLate(context, blocked);
            RecoverIfAbandoned(blocked);
            if (blocked.First is null && blocked.Underway is null)
            {
                _table.Remove(blocked);
            }
            else if (blocked.RepeatAt <= context.Now && !IsAboutToBeFree(blocked))
            {
                Wake(blocked);
            }
        }

        _keys.RemoveAll(static blocked => blocked.First is null && blocked.Underway is null);
        var paused = _paused.ToArray();
        _paused.Clear();
        foreach (var request in paused)
        {
            if (request.Deadline <= context.Now)
            {
                Refuse(request);
            }
            else
            {
                exchange.Repeat(request);
            }
        }

        Next = HasKeys ? context.Now + CheckEvery : Instant.Never;
    }

    private void RefuseLate(RegisterContext context, BlockedKey blocked)
    {
        var timeOfRequest = context.Owners.TimeOfRequest(context.Owners.Of(blocked.Hash));
        blocked.Take(request => request.Deadline <= context.Now + TimeToEnd(request, timeOfRequest)).ForEach(Refuse);
    }

    /// <summary>
    /// A change stops waiting while it still has the time to end. Otherwise its outcome could be unknown, and under an
    /// overload each transaction would get its turn just before its deadline, and waste it.
    /// </summary>
    private TimeSpan TimeToEnd(RegisterRequest request, TimeSpan timeOfRequest)
    {
        if (request is not ChangeRequest)
        {
            return TimeSpan.Zero;
        }

        var timeout = exchange.Options.TimeoutOf(request);
        var needed = (timeout * LocalShare)
            + (timeOfRequest * (request is StepRequest ? RequestsOfTransaction : RequestsOfChange));
        return needed < timeout / 2 ? needed : timeout / 2;
    }

    private void Refuse(RegisterRequest request)
    {
        exchange.Counters.Failed += request.IsOfClient ? 1 : 0;
        exchange.Inbox.Fail(request, RegisterFailure.TooManyRequests);
    }

    private void RecoverIfAbandoned(BlockedKey blocked)
    {
        if (blocked is { Obstacle: { } obstacle, First: { } first })
        {
            exchange.RecoverIfAbandoned(blocked.Key, obstacle, blocked.Since, exchange.Options.TimeoutOf(first));
        }
    }
}
