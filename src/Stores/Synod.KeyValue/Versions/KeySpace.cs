using System.Numerics;
using Synod.Contracts;
using Synod.Contracts.Index;
using Synod.Contracts.Memory;
using Synod.KeyValue.Access;
using Synod.KeyValue.Alarms;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Values;
using Synod.Paxos;

namespace Synod.KeyValue.Versions;

/// <summary>
/// The keys, their versions and the events. All changes between <see cref="Begin"/> and <see cref="Commit"/> belong to
/// one request and get one revision.
/// </summary>
internal sealed partial class KeySpace
{
    /// <summary>The work to delete a key, in steps of <see cref="CommandPauses"/>.</summary>
    public const int DeletionSteps = 40;

    private readonly KeyIndex _index;
    private long _firstOfRequest;
    private ulong _effectSum;

    /// <summary>Creates an empty key space at revision 1.</summary>
    public KeySpace()
    {
        _index = new KeyIndex(Bytes);
        Events = new EventLog(Versions);
        Leases = new LeaseTable(Versions);
        Holds = new VersionHolds(this);
        Values = new ValueTable(Bytes, Versions);
    }

    /// <summary>The bytes of keys and values.</summary>
    public ByteSlabs Bytes { get; } = new();

    public VersionTable Versions { get; } = new();

    public ValueTable Values { get; }

    public EventLog Events { get; }

    /// <summary>The leases and their attached keys.</summary>
    public LeaseTable Leases { get; }

    public AlarmTable Alarms { get; } = new();

    public VersionHolds Holds { get; }

    public CommandPauses Pauses { get; } = new();

    /// <summary>Whether the running command attaches keys to leases. Otherwise leases can only lose keys.</summary>
    public bool AttachesKeys { get; set; }

    public AccessState Access
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    } = AccessState.Initial;

    public KeyIndex Index => _index;

    /// <summary>
    /// The revision of the last request that changed something. A new store is at revision 1, and its first change gets
    /// revision 2.
    /// </summary>
    public long Revision { get; private set; } = 1;

    /// <summary>The oldest revision that can be read; -1 before the first compaction.</summary>
    public long CompactedRevision { get; private set; } = -1;

    /// <summary>Whether the current request has changed something.</summary>
    public bool HasChanged => Events.End != _firstOfRequest;

    /// <summary>The revision that a read sees. Within a request it includes the request's own changes.</summary>
    public long VisibleRevision => HasChanged ? Revision + 1 : Revision;

    /// <summary>The same for a read that begins now. In a pause, it belongs to another request.</summary>
    public long ReadRevision => Pauses.IsPaused ? Revision : VisibleRevision;

    /// <summary>The running hash over all effects.</summary>
    public ulong EffectSum => _effectSum;

    /// <summary>
    /// Bytes that a compaction at the current revision would free: superseded versions, and deletions with their keys.
    /// </summary>
    public long HistoryBytes { get; private set; }

    /// <summary>Begins a request.</summary>
    public void Begin() => Check.That(!HasChanged);

    /// <summary>Ends a request. If it changed something, it takes the next revision.</summary>
    public void Commit()
    {
        if (HasChanged)
        {
            Revision++;
            _firstOfRequest = Events.End;
        }
    }

    /// <summary>
    /// Counts work of a command, and can pause. Reads in the pause overwrite the path of the last search in the index,
    /// and the last value from a file.
    /// </summary>
    public void Spend(long steps)
    {
        var counted = Versions.Steps;
        Pauses.Spend(steps);
        Versions.Steps = counted; // Otherwise those reads would count against the limit of the command.
    }

    /// <summary>The version of a key at a revision, or 0 if the key did not exist.</summary>
    public uint Find(ReadOnlySpan<byte> key, long revision)
    {
        var position = _index.Locate(key);
        return position.Found ? Versions.At(_index.Leaf(position.Leaf).Newest[position.Slot], revision) : 0;
    }

    /// <summary>The current version of a key, or 0 if the key does not exist.</summary>
    public uint FindNow(ReadOnlySpan<byte> key) => Find(key, long.MaxValue);

    /// <summary>Puts a value.</summary>
    /// <returns>The previous version of the key, or 0 if the key did not exist.</returns>
    public uint Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long lease)
    {
        var position = _index.Locate(key);
        var newest = position.Found ? _index.Leaf(position.Leaf).Newest[position.Slot] : 0;
        var before = newest != 0 && !Versions[newest].IsDeleted ? newest : 0;
        var numbers = NumbersOfPut(before, Revision + 1, lease);
        var number = Versions.Add(in numbers);
        ref var record = ref Versions[number];
        Values.Add(number, ref record, value);
        record.Previous = newest;
        if (newest != 0)
        {
            record.Key = Versions[newest].Key;
            // The bytes of a deletion are counted when it is made.
            HistoryBytes += before != 0 ? BytesOf(in Versions[before]) : 0;
            _index.SetNewest(position, number, live: true);
        }
        else
        {
            record.Key = Bytes.Store(key);
            _index.Insert(position, record.Key, number);
        }
        Leases.KeyPut(before, number);
        Events.Append(number);
        AddEffect(in numbers, key, value);
        return before;
    }

    /// <summary>Counts the existing keys of an interval without a walk over them.</summary>
    public long LiveKeysIn(KeyInterval interval)
    {
        var upTo = interval.IsUnbounded ? _index.LiveKeys : _index.LiveBefore(interval.RangeEnd);
        return upTo - _index.LiveBefore(interval.Key);
    }

    /// <summary>Deletes the keys of an interval.</summary>
    /// <param name="interval">The keys to delete.</param>
    /// <param name="deleted">Receives the deleted versions in key order. It can be null.</param>
    /// <returns>The number of deleted keys.</returns>
    public long Delete(KeyInterval interval, VersionList? deleted)
    {
        if (interval.IsEmpty)
        {
            return 0;
        }
        if (interval.IsPoint)
        {
            Spend(DeletionSteps);
            var only = _index.Locate(interval.Key);
            return only.Found && DeleteAt(only, deleted) ? 1 : 0;
        }
        long count = 0;
        // Deleted keys stay in the index until compaction. Without this bound each further deletion in a transaction
        // would walk over all of them.
        var live = LiveKeysIn(interval);
        var position = _index.Seek(interval.Key);
        while (position.Leaf != 0 && count < live)
        {
            // Deletions keep the entries in the index, so the position stays valid. Locate records the path to the
            // leaf, which deletions need to update the counters of its ancestors.
            ref var leaf = ref _index.Leaf(position.Leaf);
            if (leaf.Live == 0)
            {
                position = new KeyPosition(leaf.Next, 0, false);
                continue;
            }
            Spend(DeletionSteps * BitOperations.PopCount(leaf.Live));
            _index.Locate(_index.KeyAt(position));
            for (var slot = position.Slot; slot < leaf.Count; slot++)
            {
                if ((leaf.Live >> slot & 1) == 0)
                {
                    continue; // Otherwise a few keys among many deleted ones would take as long as all of them.
                }
                if (!interval.IsUnbounded && Bytes[leaf.Keys[slot]].SequenceCompareTo(interval.RangeEnd) >= 0)
                {
                    return count;
                }
                count += DeleteAt(position with { Slot = slot }, deleted) ? 1 : 0;
            }
            position = new KeyPosition(leaf.Next, 0, false);
        }
        return count;
    }

    public ReadOnlySpan<byte> KeyOf(uint version) => Bytes[Versions[version].Key];

    /// <summary>Mixes the effect of a lease command into the hash.</summary>
    public void AddLeaseEffect(CommandKind kind, long lease, ulong number)
    {
        var hash = new EffectHash(_effectSum);
        hash.Add((ulong)kind);
        hash.Add((ulong)lease);
        hash.Add(number);
        _effectSum = hash.Sum;
    }

    /// <summary>
    /// Mixes the effect of a lease command into the hash as in data directory format 1, with the deadline.
    /// </summary>
    public void AddFirstFormatLeaseEffect(CommandKind kind, long lease, ulong ttlSeconds, ulong deadline)
    {
        AddLeaseEffect(kind, lease, ttlSeconds);
        var hash = new EffectHash(_effectSum);
        hash.Add(deadline);
        _effectSum = hash.Sum;
    }

    /// <summary>Mixes the effect of an alarm command into the hash.</summary>
    public void AddAlarmEffect(CommandKind kind, Alarm alarm)
    {
        var hash = new EffectHash(_effectSum);
        hash.Add((ulong)kind);
        hash.Add(alarm.Member);
        hash.Add((ulong)alarm.Kind);
        _effectSum = hash.Sum;
    }

    /// <summary>Applies a change of users or roles, and mixes it into the hash.</summary>
    public StoreError ChangeAccess(AccessChange change)
    {
        var access = Access;
        var error = AccessRules.Apply(ref access, change);
        if (error == StoreError.None)
        {
            var hash = new EffectHash(_effectSum);
            hash.Add(change.ToCommand());
            (Access, _effectSum) = (access, hash.Sum);
        }
        return error;
    }

    /// <summary>The numbers of a put. <paramref name="before"/> is 0 if the key does not exist.</summary>
    private VersionNumbers NumbersOfPut(uint before, long revision, long lease)
    {
        if (before == 0)
        {
            return new VersionNumbers(revision, revision, 1, lease);
        }
        var previous = Versions.NumbersOf(in Versions[before]);
        return new VersionNumbers(revision, previous.CreateRevision, previous.Version + 1, lease);
    }

    private bool DeleteAt(KeyPosition position, VersionList? deleted)
    {
        var newest = _index.Leaf(position.Leaf).Newest[position.Slot];
        if (Versions[newest].IsDeleted)
        {
            return false;
        }
        deleted?.Add(newest);
        Leases.KeyDeleted(newest);
        var numbers = VersionNumbers.OfDeletion(Revision + 1);
        var number = Versions.Add(in numbers);
        ref var record = ref Versions[number];
        record.Key = Versions[newest].Key;
        record.Previous = newest;
        HistoryBytes += BytesOf(in Versions[newest]) + BytesOf(in record);
        _index.SetNewest(position, number, live: false);
        Events.Append(number);
        AddEffect(in numbers, Bytes[record.Key], default);
        return true;
    }

    /// <summary>
    /// The bytes that are freed with a version. The key is freed with its deletion, and a value with its version.
    /// </summary>
    private long BytesOf(in VersionRecord version) =>
        VersionTable.SizeOf(in version) + (version.IsDeleted ? version.Key.Length : Values.LengthOf(in version));

    private void AddEffect(in VersionNumbers numbers, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var hash = new EffectHash(_effectSum);
        hash.Add((ulong)numbers.ModRevision);
        hash.Add((ulong)numbers.CreateRevision);
        hash.Add((ulong)numbers.Version);
        hash.Add((ulong)numbers.Lease);
        hash.Add(key);
        hash.Add(value);
        _effectSum = hash.Sum;
    }
}
