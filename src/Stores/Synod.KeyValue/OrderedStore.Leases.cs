using Synod.KeyValue.Commands;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Outcomes;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Versions;
using Synod.Paxos;

namespace Synod.KeyValue;

/// <content>Lease commands, and reads of leases.</content>
internal sealed partial class OrderedStore
{
    /// <summary>The deadlines of leases. They are valid only on the leader; see <see cref="LeaseSchedule"/>.</summary>
    public LeaseSchedule LeaseSchedule => _space.Leases.Schedule;

    /// <summary>
    /// The ballot of the leader whose clock determines when leases expire; none before the first such leader.
    /// </summary>
    public Ballot LeaseLeader => _space.Leases.Leader;

    /// <summary>The number of leases.</summary>
    public int LeaseCount => _space.Leases.Count;

    /// <summary>
    /// The number of leases that expired since this object was created. It is a metric and not replicated.
    /// </summary>
    public long LeasesExpired => _leases.Expired;

    /// <summary>Gets a lease. Returns false if it does not exist.</summary>
    public bool TryGetLease(long id, out LeaseView lease)
    {
        var number = _space.Leases.Find(id);
        lease = number == 0 ? default : View(number);
        return number != 0;
    }

    /// <summary>Copies of the keys that are attached to a lease, in key order.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> KeysOfLease(long id)
    {
        var number = _space.Leases.Find(id);
        if (number == 0)
        {
            return [];
        }
        var versions = _leases.KeysOf(number);
        var keys = new ReadOnlyMemory<byte>[versions.Length];
        for (var index = 0; index < keys.Length; index++)
        {
            keys[index] = _space.KeyOf(versions[index]).ToArray();
        }
        return keys;
    }

    /// <summary>All leases, ordered by id.</summary>
    public IReadOnlyList<LeaseView> Leases() => LeaseIds().Order().Select(id => View(_space.Leases.Find(id))).ToArray();

    /// <summary>The ids of all leases, in no particular order.</summary>
    internal long[] LeaseIds() => Array.ConvertAll(_space.Leases.All.ToArray(), number => _space.Leases[number].Id);

    /// <summary>
    /// The newest versions of a lease's keys, in key order. If commands are applied between two slices, the caller
    /// needs a <see cref="VersionHold"/>.
    /// </summary>
    internal SlicedSort<uint> VersionsOfLease(long id)
    {
        var versions = new VersionList();
        if (_space.Leases.Find(id) is var number and not 0)
        {
            _space.Leases.ListKeys(number, versions, _space.Pauses);
        }
        return new(
            versions.All.ToArray(),
            Comparer<uint>.Create((left, right) => _space.KeyOf(left).SequenceCompareTo(_space.KeyOf(right))),
            Slices.SortedItems);
    }

    private LeaseView View(uint number)
    {
        ref var record = ref _space.Leases[number];
        return new LeaseView(record.Id, record.TtlSeconds, record.Keys);
    }

    private StoreOutcome? CarryOutLease(ReadOnlySpan<byte> command, bool wantOutcome, out StoreError error)
    {
        error = StoreError.None;
        var reader = new CommandReader(command);
        switch (reader.Begin())
        {
            case CommandKind.LeaseGrant:
                var grant = reader.LeaseGrant();
                error = DecreeTime is null
                    ? _leases.Grant(in grant, out var ttl)
                    : _firstFormatLeases.Grant(in grant, out ttl);
                return error == StoreError.None && wantOutcome
                    ? new LeaseGrantOutcome(_space.Revision, grant.Id, ttl)
                    : null;
            case CommandKind.LeaseRevoke:
                var revoked = reader.LeaseRevoke();
                error = DecreeTime is null ? _leases.Revoke(revoked) : _firstFormatLeases.Revoke(revoked);
                return error == StoreError.None && wantOutcome ? new LeaseRevokeOutcome(_space.VisibleRevision) : null;
            case CommandKind.LeaseLeader:
                _leases.SetLeader(reader.LeaseLeader());
                return Upkeep(0);
            case CommandKind.LeaseCheckpoint:
                _leases.Checkpoint(ref reader);
                return Upkeep(0);
            case CommandKind.LeaseExpire:
                return Upkeep(_leases.Expire(ref reader));
            case CommandKind.FirstFormatRenew:
                _firstFormatLeases.Renew(ref reader);
                return Upkeep(0);
            case CommandKind.FirstFormatExpire:
                return Upkeep(_firstFormatLeases.Expire(ref reader));
            default:
                error = StoreError.Malformed;
                return null;
        }

        LeaseUpkeepOutcome? Upkeep(int ended) => wantOutcome ? new LeaseUpkeepOutcome(_space.Revision, ended) : null;
    }
}
