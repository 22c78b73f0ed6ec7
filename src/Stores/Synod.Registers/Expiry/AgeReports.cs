using Synod.Paxos;

namespace Synod.Registers.Expiry;

/// <summary>
/// Collects the ages of a time to live that one read or round learns. A node's own count is too low if it has missed the
/// change, got it late or has restarted. It would then report more time than remains. See docs/decisions/0038.
/// </summary>
/// <param name="clock">The counts of this node.</param>
/// <param name="voters">The number of nodes that can remove an expired register.</param>
internal sealed class AgeReports(ExpiryClock clock, int voters)
{
    /// <summary>The peer has measured the age between the two instants.</summary>
    private readonly record struct Heard(NodeId From, Age Age, Instant AskedAt, Instant AnsweredAt);

    private readonly List<Heard> _heard = [];
    private (ulong Stamp, Instant At) _created;

    /// <summary>Prepares the reused object for another register.</summary>
    public void Clear()
    {
        _heard.Clear();
        _created = default;
    }

    /// <summary>Records that this node proposes a new time to live. No node can have counted it before now.</summary>
    public void Created(Instant now, ulong stamp) => _created = (stamp, now);

    /// <summary>Takes the answer of a peer. It replaces the peer's earlier one.</summary>
    public void Add(Instant now, NodeId from, Instant askedAt, in Age age)
    {
        for (var i = _heard.Count - 1; i >= 0; i--)
        {
            if (_heard[i].From == from)
            {
                _heard.RemoveAt(i);
            }
        }
        _heard.Add(new Heard(from, age, askedAt, now));
    }

    /// <summary>Stores the upper bound for the value that this node has just accepted, if there is one.</summary>
    public void Accepted(Instant now, ReadOnlySpan<byte> key, ulong hash)
    {
        if ((_created.Stamp != 0 || _heard.Count > 0) && clock.AgeOf(now, key, hash) is { } own)
        {
            Combine(now, key, hash, own.Stamp, own);
        }
    }

    /// <summary>Whether the time that remains can be reported. The stamp is 0 without a time to live.</summary>
    public bool IsBounded(Instant now, ReadOnlySpan<byte> key, ulong hash, ulong stamp) =>
        stamp == 0 || AgeOf(now, key, hash, stamp).Most is not null;

    /// <summary>
    /// The time that remains; above zero, because a register exists until its removal is chosen. Null if it does not
    /// expire. It is only an estimate unless the age <see cref="IsBounded"/>.
    /// </summary>
    public TimeSpan? Remaining(Instant now, ReadOnlySpan<byte> key, ulong hash, ulong timeToLive, ulong stamp)
    {
        if (timeToLive == 0)
        {
            return null;
        }
        var age = AgeOf(now, key, hash, stamp);
        return Max(TimeSpan.FromMilliseconds(timeToLive) - (age.Most ?? age.Least), TimeSpan.FromMilliseconds(1));
    }

    /// <summary>The age of a time to live, from this node's count and all answers.</summary>
    public Age AgeOf(Instant now, ReadOnlySpan<byte> key, ulong hash, ulong stamp) =>
        Combine(now, key, hash, stamp, clock.AgeOf(now, key, hash) is { } own && own.Stamp == stamp ? own : null);

    private Age Combine(Instant now, ReadOnlySpan<byte> key, ulong hash, ulong stamp, Age? own)
    {
        var least = own?.Least ?? TimeSpan.Zero;
        var most = _created.Stamp == stamp && _created.At > clock.StoppedAt ? now - _created.At : own?.Most;
        var (counts, highestCount) = (own is null ? 0 : 1, least);
        foreach (var (_, age, askedAt, answeredAt) in _heard)
        {
            if (age.Stamp == stamp)
            {
                least = Max(least, age.Least + (now - answeredAt));
                if (askedAt <= clock.StoppedAt)
                {
                    continue;
                }
                most = Lower(most, age.Most + (now - askedAt));
                (counts, highestCount) = (counts + 1, Max(highestCount, age.Least + (now - askedAt)));
            }
        }
        if ((most ?? (counts == voters ? highestCount : null)) is not { } bound)
        {
            return new Age(stamp, least, null);
        }
        // A bound is below the count of a peer if the clock of its node has stopped unnoticed.
        bound = Max(bound, least);
        if (own is not null && own.Value.Most != bound)
        {
            clock.SetAgeMost(now, key, hash, bound);
        }
        return new Age(stamp, least, bound);
    }

    private static TimeSpan Max(TimeSpan one, TimeSpan other) => one > other ? one : other;

    private static TimeSpan? Lower(TimeSpan? one, TimeSpan? other) => one is null || other < one ? other : one;
}
