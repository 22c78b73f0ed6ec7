using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.Paxos;

namespace Synod.Simulation.Judges;

/// <summary>
/// A lease that its holder did not revoke lives at least for the seconds that the holder was last told, counted from
/// the answer on. Its keys live as long, and go with it at one revision. Nothing else takes them, and no key is
/// attached to a lease that is over.
/// </summary>
internal sealed class LeaseJudge(Verdicts verdicts)
{
    /// <summary>What tests grant by themselves has lower ids, and is theirs to judge.</summary>
    private const long FirstId = 1L << 32;

    private readonly record struct Promise(long Seconds, Instant ToldAt);

    private sealed class Lease(long id)
    {
        public readonly long Id = id;
        public readonly List<Promise> Promises = [];
        public readonly HashSet<ulong> Keys = [];
        public bool RevokeAsked;
        public long RevisionOfEnd;
        public Instant FoundGoneAt = Instant.Never;
        public Instant EndedAt = Instant.Never;
    }

    private readonly Dictionary<long, Lease> _all = [];
    private readonly HashSet<long> _alive = [];
    private ulong _values;

    /// <summary>How many ended by themselves.</summary>
    public int Expired { get; private set; }

    /// <summary>The ascending ids of all leases, at the start and after each command for leases.</summary>
    public List<long[]> Lists { get; } = [[]];

    /// <summary>The id of a lease that a client will ask for.</summary>
    public long NextId()
    {
        var id = FirstId + _all.Count;
        _all.Add(id, new Lease(id));
        return id;
    }

    /// <summary>A value for a leased key, other than all others.</summary>
    public ulong NextValue() => (1UL << 40) + ++_values;

    /// <summary>A client was told that its lease lives for so many seconds more.</summary>
    public void Alive(long id, long seconds, Instant toldAt) => _all[id].Promises.Add(new Promise(seconds, toldAt));

    /// <summary>A client was told that its lease is over.</summary>
    public void FoundGone(long id, Instant toldAt) => _all[id].FoundGoneAt = Instant.Min(_all[id].FoundGoneAt, toldAt);

    /// <summary>A client asks for the end of its lease.</summary>
    public void RevokeAsked(long id) => _all[id].RevokeAsked = true;

    /// <summary>A decree was applied for the first time.</summary>
    public void Applied(
        CommandKind kind, OrderedStore store, Instant now, ReadOnlySpan<ChosenEvent> events)
    {
        if (kind >= CommandKind.LeaseGrant)
        {
            LookAtLeases(kind, store, now);
        }
        foreach (var e in events)
        {
            if (e.PreviousLease >= FirstId)
            {
                JudgeLoss(e);
            }
            if (e.Lease >= FirstId)
            {
                if (!_alive.Contains(e.Lease))
                {
                    verdicts.Add("leases", $"revision {e.Revision} hangs a key on lease {e.Lease}, which is not there");
                }
                _all[e.Lease].Keys.Add(e.Key);
            }
        }
        if (kind is CommandKind.LeaseRevoke or CommandKind.LeaseExpire)
        {
            JudgeKeysLeft();
        }
    }

    /// <summary>The world is over.</summary>
    public void Close()
    {
        foreach (var lease in _all.Values)
        {
            foreach (var promise in lease.Promises)
            {
                JudgePromise(lease, promise);
            }
            if (lease.FoundGoneAt < lease.EndedAt)
            {
                verdicts.Add("leases", $"the holder of lease {lease.Id} was told that it is over while it lived");
            }
        }
    }

    private void LookAtLeases(CommandKind kind, OrderedStore store, Instant now)
    {
        if (_all.Count == 0)
        {
            return; // Scenarios have thousands of leases of their own, and each look sorts them.
        }
        var there = store.Leases().Select(lease => lease.Id).Where(id => id >= FirstId).ToHashSet();
        foreach (var id in _alive.Where(id => !there.Contains(id)))
        {
            var lease = _all[id];
            lease.EndedAt = now;
            Expired += kind == CommandKind.LeaseExpire ? 1 : 0;
        }
        foreach (var id in there.Where(id => !_alive.Contains(id)))
        {
            if (!_all.TryGetValue(id, out var lease) || lease.EndedAt != Instant.Never)
            {
                verdicts.Add("leases", $"lease {id} was never asked for, or is back");
            }
        }
        Lists.Add([.. there.Order()]);
        _alive.Clear();
        _alive.UnionWith(there.Where(_all.ContainsKey));
    }

    /// <summary>A key that hung on a lease was written again or deleted.</summary>
    private void JudgeLoss(in ChosenEvent e)
    {
        var lease = _all[e.PreviousLease];
        lease.Keys.Remove(e.Key);
        if (e.IsDelete && lease.EndedAt == Instant.Never)
        {
            verdicts.Add("leases", $"revision {e.Revision} took key {e.Key:x} of lease {lease.Id}, which lives");
        }
        if (e.IsDelete)
        {
            lease.RevisionOfEnd = lease.RevisionOfEnd == 0 ? e.Revision : lease.RevisionOfEnd;
            if (lease.RevisionOfEnd != e.Revision)
            {
                verdicts.Add("leases", $"lease {lease.Id} took keys at {lease.RevisionOfEnd} and at {e.Revision}");
            }
        }
    }

    private void JudgeKeysLeft()
    {
        foreach (var lease in _all.Values.Where(lease => lease.EndedAt != Instant.Never && lease.Keys.Count > 0))
        {
            verdicts.Add("leases", $"lease {lease.Id} is over, and {lease.Keys.Count} keys still hang on it");
            lease.Keys.Clear();
        }
    }

    private void JudgePromise(Lease lease, Promise promise)
    {
        if (lease.RevokeAsked)
        {
            return;
        }
        var lived = lease.EndedAt - promise.ToldAt;
        if (lease.EndedAt != Instant.Never && lived < TimeSpan.FromSeconds(promise.Seconds))
        {
            verdicts.Add(
                "leases", $"the holder of lease {lease.Id} was told {promise.Seconds} s, and it ended after {lived}");
        }
    }
}
