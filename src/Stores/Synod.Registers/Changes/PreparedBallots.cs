using Synod.Paxos;
using Synod.Paxos.Registers;

namespace Synod.Registers.Changes;

/// <summary>
/// Remembers for which registers the next ballot of this node is prepared, so that the next change needs one round
/// trip.
/// </summary>
/// <remarks>
/// The table stores only the round of each ballot. If this node's acceptor still has that ballot as its promise, no
/// other node has changed the register since. The accepted value is then the chosen one. A node never uses a round for
/// two registers, so an equal round belongs to the same register. Registers share buckets. In a full bucket a new
/// ballot replaces the oldest one, whose register needs phase 1 again.
/// </remarks>
internal sealed class PreparedBallots(NodeId self, uint incarnation)
{
    private const int BucketEntries = 8;
    private const int PageEntries = 512;
    private const int Entries = 1 << 18;

    /// <summary>A page is allocated at its first use, because a store with few registers needs few of them.</summary>
    private readonly ulong[]?[] _pages = new ulong[Entries / PageEntries][];
    private ulong _highest;
    private ulong _discardedUpTo;

    /// <summary>Adds a ballot whose phase 1 is complete and under which no value was proposed.</summary>
    public void Add(ulong hash, in Ballot ballot)
    {
        var bucket = BucketOf(hash);
        var oldest = 0;
        for (var place = 1; place < bucket.Length; place++)
        {
            oldest = bucket[place] < bucket[oldest] ? place : oldest;
        }
        bucket[oldest] = ballot.Round;
        _highest = Math.Max(_highest, ballot.Round);
    }

    /// <summary>Discards all ballots.</summary>
    public void Discard() => _discardedUpTo = _highest;

    /// <summary>
    /// Takes the prepared ballot of a register. A ballot can be taken only once, so it is used for one value at most.
    /// </summary>
    public bool TryTake(ulong hash, in RegisterState state)
    {
        var bucket = BucketOf(hash);
        var round = state.Promised.Round;
        var place = bucket.IndexOf(round);
        if (round <= _discardedUpTo || place < 0 || state.Promised != new Ballot(round, self, incarnation))
        {
            return false;
        }
        bucket[place] = 0;
        return true;
    }

    private Span<ulong> BucketOf(ulong hash)
    {
        var (page, entry) = Math.DivRem((int)(hash % Entries), PageEntries);
        var rounds = _pages[page] ??= new ulong[PageEntries];
        return rounds.AsSpan(entry / BucketEntries * BucketEntries, BucketEntries);
    }
}
