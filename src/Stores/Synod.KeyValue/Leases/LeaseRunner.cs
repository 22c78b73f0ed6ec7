using Synod.KeyValue.Access;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Versions;
using Synod.Paxos;

namespace Synod.KeyValue.Leases;

/// <summary>
/// Executes commands about leases. Their replicated effects depend only on the commands, and not on a clock.
/// </summary>
internal sealed class LeaseRunner(KeySpace space)
{
    private readonly VersionList _keys = new();
    private readonly LeaseTable _leases = space.Leases;

    /// <summary>The slot of the current command.</summary>
    public Slot Slot { get; set; }

    /// <summary>
    /// The number of leases that expired since this object was created. It is a metric and not replicated.
    /// </summary>
    public long Expired { get; private set; }

    /// <summary>Grants a lease.</summary>
    public StoreError Grant(in LeaseGrant grant, out long ttlSeconds)
    {
        ttlSeconds = Math.Max(grant.TtlSeconds, LeaseLimits.TtlSecondsMin);
        if (_leases.Find(grant.Id) != 0)
        {
            return StoreError.LeaseExists;
        }
        if (_leases.Count >= LeaseLimits.LeasesMax)
        {
            return StoreError.TooManyLeases;
        }
        _leases.Add(grant.Id, ttlSeconds, Slot);
        space.AddLeaseEffect(CommandKind.LeaseGrant, grant.Id, (ulong)ttlSeconds);
        return StoreError.None;
    }

    /// <summary>Revokes a lease and deletes its keys in key order.</summary>
    public StoreError Revoke(long id)
    {
        var number = _leases.Find(id);
        if (number == 0)
        {
            return StoreError.LeaseNotFound;
        }
        End(number, CommandKind.LeaseRevoke);
        return StoreError.None;
    }

    /// <summary>
    /// Switches to the lease clock of a new leader. A leader proposes this command before it renews any lease.
    /// Otherwise a late decree of an earlier leader could end a lease that the new leader has renewed.
    /// </summary>
    public void SetLeader(Ballot leader)
    {
        if (leader > _leases.Leader)
        {
            _leases.Leader = leader;
            _leases.Term++;
            space.AddLeaseEffect(CommandKind.LeaseLeader, (long)leader.Round, leader.Node.Number);
        }
    }

    /// <summary>Records the remaining time of leases for later leaders.</summary>
    public void Checkpoint(ref CommandReader reader)
    {
        var counts = reader.LeaseLeader() == _leases.Leader;
        var seen = reader.Slot();
        for (var left = reader.LeaseCount(); left > 0; left--)
        {
            var (id, microseconds) = reader.LeaseTimeLeft();
            var number = FindSeen(id, seen);
            if (counts && number != 0)
            {
                ref var record = ref _leases[number];
                record.Checkpoint = Math.Min(microseconds, LeaseSchedule.FullTime(record.TtlSeconds));
                record.CheckpointGrace = microseconds - record.Checkpoint;
                (record.CheckpointAt, record.CheckpointTerm) = (_leases.Schedule.Now, _leases.Term);
                record.HasOpenCheckpoint = false;
                space.AddLeaseEffect(CommandKind.LeaseCheckpoint, id, microseconds);
            }
        }
    }

    /// <summary>
    /// Ends leases that had expired when their leader proposed the command. Each lease ends at its own revision, as if
    /// it were revoked separately.
    /// </summary>
    /// <returns>The number of leases that ended.</returns>
    public int Expire(ref CommandReader reader)
    {
        var counts = reader.LeaseLeader() == _leases.Leader;
        var seen = reader.Slot();
        var ended = 0;
        for (var left = reader.LeaseCount(); left > 0; left--)
        {
            var number = FindSeen(reader.LeaseId(), seen);
            if (counts && number != 0)
            {
                ended++;
                End(number, CommandKind.LeaseExpire);
                space.Commit();
                space.Begin();
            }
        }
        Expired += ended;
        return ended;
    }

    /// <summary>The newest versions of a lease's keys, in key order. The span is valid until the next call.</summary>
    public ReadOnlySpan<uint> KeysOf(uint number)
    {
        _keys.Clear();
        _leases.ListKeys(number, _keys, space.Pauses);
        KeySort.Sort(space, _keys.All);
        return _keys.All;
    }

    /// <summary>
    /// The record number of the lease that the leader meant, or 0. A lease that was granted after <paramref
    /// name="seen"/>, the last slot that the leader had applied, is a different lease with the same id.
    /// </summary>
    private uint FindSeen(long id, Slot seen)
    {
        var number = _leases.Find(id);
        return number != 0 && _leases[number].GrantedIn <= seen ? number : 0;
    }

    /// <summary>Whether a set has all keys of a lease. A lease that does not exist has no keys.</summary>
    public bool AreKeysIn(long id, KeySet set) =>
        _leases.Find(id) is var number && (number == 0 || _leases.TrueForAllKeys(number, version =>
        {
            space.Spend(KeySort.VisitSteps);
            space.Versions.Steps += KeySort.VisitSteps;
            return set.Covers(new KeyInterval(space.KeyOf(version), default));
        }));

    /// <summary>Deletes the keys that are attached to a lease, in key order.</summary>
    public void DeleteKeysOf(uint number)
    {
        foreach (var version in KeysOf(number))
        {
            space.Delete(new KeyInterval(space.KeyOf(version), default), null);
        }
    }

    private void End(uint number, CommandKind why)
    {
        DeleteKeysOf(number);
        space.AddLeaseEffect(why, _leases[number].Id, 0);
        _leases.Remove(number);
    }
}
