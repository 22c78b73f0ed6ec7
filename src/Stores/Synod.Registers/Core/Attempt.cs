using Synod.Paxos;

namespace Synod.Registers.Core;

/// <summary>An operation of this node that waits for replies or for a timer. The objects are reused.</summary>
internal abstract class Attempt
{
    /// <summary>Identifies this use of the object in messages. Every use gets a new ticket.</summary>
    public ulong Ticket { get; internal set; }

    /// <summary>When the attempt continues without an answer.</summary>
    public Instant Due { get; internal set; }

    /// <summary>The position among the active attempts; -1 if it is not active.</summary>
    internal int Position { get; set; } = -1;
}

/// <summary>All attempts of one kind. Finding one by its ticket and renting one allocate nothing.</summary>
/// <param name="firstTicket">Where the tickets begin; see <see cref="RegisterContext.DrawTicket"/>.</param>
/// <param name="create">Creates an object if no unused one is left.</param>
internal sealed class AttemptTable<T>(ulong firstTicket, Func<T> create)
    where T : Attempt
{
    private const int IndexBits = 24;

    private readonly List<T> _all = [];
    private readonly List<T> _active = [];
    private readonly Stack<T> _free = new();

    /// <summary>The number of active attempts.</summary>
    public int Count => _active.Count;

    /// <summary>The active attempts. The order changes when one ends.</summary>
    public IReadOnlyList<T> Active => _active;

    /// <summary>The earliest time at which an attempt can be due.</summary>
    public Instant NextDue { get; private set; } = Instant.Never;

    /// <summary>Returns an unused object as a new active attempt.</summary>
    public T Rent()
    {
        if (!_free.TryPop(out var attempt))
        {
            Check.That(_all.Count < 1 << IndexBits);
            attempt = create();
            attempt.Ticket = (firstTicket >> IndexBits << IndexBits) + (ulong)_all.Count;
            _all.Add(attempt);
        }
        attempt.Ticket += 1UL << IndexBits;
        attempt.Due = Instant.Never;
        attempt.Position = _active.Count;
        _active.Add(attempt);
        return attempt;
    }

    /// <summary>Ends an attempt. Its ticket is no longer valid.</summary>
    public void Release(T attempt)
    {
        Check.That(_active[attempt.Position] == attempt);
        var last = _active[^1];
        _active[attempt.Position] = last;
        last.Position = attempt.Position;
        _active.RemoveAt(_active.Count - 1);
        attempt.Position = -1;
        _free.Push(attempt);
    }

    /// <summary>The active attempt with this ticket, or null.</summary>
    public T? Find(ulong ticket)
    {
        var index = (int)(ticket & ((1UL << IndexBits) - 1));
        return index < _all.Count && _all[index] is { Position: >= 0 } attempt && attempt.Ticket == ticket
            ? attempt
            : null;
    }

    /// <summary>Sets the time at which the attempt continues without an answer.</summary>
    public void SetDue(T attempt, Instant due)
    {
        attempt.Due = due;
        NextDue = Instant.Min(NextDue, due);
    }

    /// <summary>Calls <paramref name="continueAttempt"/> for every attempt that is due.</summary>
    public void ContinueDue(Instant now, Action<T> continueAttempt)
    {
        if (now < NextDue)
        {
            return;
        }
        NextDue = Instant.Never;
        for (var i = _active.Count - 1; i >= 0; i--)
        {
            // The last attempt takes the place of one that ends, so the list can be shorter now.
            if (i < _active.Count && _active[i].Due <= now)
            {
                continueAttempt(_active[i]);
            }
        }
        foreach (var attempt in _active)
        {
            NextDue = Instant.Min(NextDue, attempt.Due);
        }
    }
}
