using Synod.Paxos;
using Synod.Paxos.Transactions;
using Synod.Registers.Core;
using Synod.Registers.Requests;
using Synod.Registers.Transactions;

namespace Synod.Registers.Queues;

/// <summary>
/// The blocked requests of this node for one key. Only one transaction can take the register next, so only the oldest
/// lock is repeated. Otherwise the work for each transaction would grow with the number of waiting ones.
/// </summary>
internal sealed class BlockedKey(ReadOnlyMemory<byte> key, ulong hash) : IKeyEntry<BlockedKey>
{
    private readonly LinkedList<RegisterRequest> _locks = [];
    private readonly List<RegisterRequest> _others = [];

    public ReadOnlyMemory<byte> Key => key;

    public ulong Hash => hash;

    public BlockedKey? Next { get; set; }

    /// <summary>The transaction that probably holds the register. Without one, an older request is first.</summary>
    public Intent? Obstacle { get; private set; }

    /// <summary>When the present obstacle was first found.</summary>
    public Instant Since { get; private set; }

    /// <summary>When the requests are repeated if nothing wakes them.</summary>
    public Instant RepeatAt { get; set; } = Instant.Never;

    /// <summary>Whether they are repeated in the next turn.</summary>
    public bool IsWoken { get; set; }

    /// <summary>The lock that was repeated last, until its answer.</summary>
    public RegisterRequest? Underway { get; set; }

    public bool HasLock => _locks.Count > 0 || Underway is not null;

    /// <summary>One of the requests that have waited longest, or null.</summary>
    public RegisterRequest? First => _others is [var first, ..] ? first : _locks.First?.Value;

    public void SetObstacle(Instant since, Intent? obstacle)
    {
        if (obstacle?.Transaction == Obstacle?.Transaction)
        {
            Since = Instant.Min(Since, since);
            return;
        }

        Obstacle = obstacle;
        Since = since;
    }

    public void Add(RegisterRequest request)
    {
        if (request is not StepRequest)
        {
            _others.Add(request);
            return;
        }

        // A repeated lock is usually the oldest, and a new one the youngest.
        var older = request.Arrival <= _locks.First?.Value.Arrival ? null : _locks.Last;
        while (older is not null && older.Value.Arrival > request.Arrival)
        {
            older = older.Previous;
        }

        if (older is null)
        {
            _locks.AddFirst(request);
        }
        else
        {
            _locks.AddAfter(older, request);
        }
    }

    /// <summary>Takes out the requests to repeat. The lock comes last, because it would block the others.</summary>
    public List<RegisterRequest> TakeNext(bool withLock)
    {
        List<RegisterRequest> next = [.. _others.OrderBy(static request => request.Arrival)];
        _others.Clear();
        if (withLock && Underway is null && _locks.First is { } oldest)
        {
            _locks.RemoveFirst();
            Underway = oldest.Value;
            next.Add(oldest.Value);
        }

        return next;
    }

    /// <summary>Takes out all requests with a property.</summary>
    public List<RegisterRequest> Take(Predicate<RegisterRequest> matches)
    {
        var taken = _others.FindAll(matches);
        _others.RemoveAll(matches);
        for (var node = _locks.First; node is not null;)
        {
            var following = node.Next;
            if (matches(node.Value))
            {
                taken.Add(node.Value);
                _locks.Remove(node);
            }

            node = following;
        }

        return taken;
    }
}
