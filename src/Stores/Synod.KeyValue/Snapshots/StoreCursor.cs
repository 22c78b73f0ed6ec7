using Synod.Contracts;
using Synod.Contracts.Index;
using Synod.Contracts.Memory;
using Synod.Contracts.Messages;
using Synod.KeyValue.Access;
using Synod.KeyValue.Alarms;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Versions;
using Synod.Paxos;

namespace Synod.KeyValue.Snapshots;

/// <summary>The kind of a slice of a store's snapshot. The numbers are on disk.</summary>
internal enum StoreSlice : byte
{
    /// <summary>The revisions and the effect sum. This is the first slice.</summary>
    Head = 1,

    /// <summary>The leases, by id. They have no versions, so they are copied when the cursor is opened.</summary>
    Leases = 2,

    /// <summary>The keys as they were just below the compacted revision, in key order.</summary>
    Keys = 3,

    /// <summary>Every event from the compacted revision on, in order.</summary>
    Events = 4,

    /// <summary>
    /// The alarms, in order. Without alarms there is no such slice, so the bytes equal those of older versions.
    /// </summary>
    Alarms = 5,

    /// <summary>
    /// The revision of users and roles, and commands that create them. Before the gate, a store that never had any has
    /// no such slice.
    /// </summary>
    Access = 6,
}

/// <summary>
/// Writes a store, as it was when the cursor was opened, in slices. Commands can be applied between the slices. The
/// content depends only on the commands, and neither on the progress of reclaiming nor on the time of each slice.
/// </summary>
/// <remarks>
/// The state consists of the alarms, the leases, the keys just below the compacted revision and all events from there
/// on. Key versions, create revisions and previous versions follow from these.
/// </remarks>
internal sealed class StoreCursor : ISnapshotCursor
{
    /// <summary>The most versions that the cursor looks at for one slice, whether it writes them or not.</summary>
    public const int VisitsPerSlice = 8192;

    /// <summary>Stands for the length of a lost value. Its length and checksum follow. It needs format 9.</summary>
    internal const uint LostMark = uint.MaxValue;

    private const int PreloadedKeys = 32;

    private readonly KeySpace _space;
    private readonly Ballot _leaseLeader;
    private readonly LeaseRecord[] _leases;
    private readonly Alarm[] _alarms;
    private readonly AccessState _access;
    private readonly IEnumerator<AccessChange> _accessChanges;
    private readonly long _endOfEvents;
    private readonly ulong _effectSum;
    private readonly LocalCursor? _local;
    private StoreSlice _next = StoreSlice.Head;
    private int _lease;
    private byte[] _from = [];
    private long _event;
    private long _pinned;
    private bool _isOpen = true;

    internal StoreCursor(KeySpace space, LocalCursor? local = null, bool withSecrets = true)
    {
        (_space, _local) = (space, local);
        _pinned = CompactedRevision = space.Pin();
        Revision = space.Revision;
        _effectSum = space.EffectSum;
        _leaseLeader = space.Leases.Leader;
        _leases = new LeaseRecord[space.Leases.Count];
        _alarms = space.Alarms.All;
        _access = space.Access;
        _accessChanges = _access.ToChanges(withSecrets).GetEnumerator();
        var all = space.Leases.All;
        for (var at = 0; at < all.Length; at++)
        {
            _leases[at] = space.Leases[all[at]];
        }
        _event = space.Events.Find(CompactedRevision);
        _endOfEvents = space.Events.End;
    }

    /// <summary>The revision of the store when the cursor was opened.</summary>
    public long Revision { get; }

    /// <summary>The compacted revision when the cursor was opened.</summary>
    public long CompactedRevision { get; }

    /// <summary>The number of leases, keys, events and alarms written so far.</summary>
    public long Written { get; private set; }

    /// <summary>Whether it keeps versions that the store could otherwise reclaim.</summary>
    internal bool KeepsCompacted => _pinned < _space.CompactedRevision;

    private bool HasAccess => _access.Revision != AccessState.Initial.Revision || _access.IsBehindGate;

    /// <summary>Writes the next slice.</summary>
    /// <param name="into">Receives the slice.</param>
    /// <param name="bytesMax">The target length. The last record can exceed it.</param>
    /// <returns>False after the last one.</returns>
    public bool WriteSlice(ByteWriter into, int bytesMax)
    {
        Check.That(_isOpen);
        into.U8((byte)_next);
        switch (_next)
        {
            case StoreSlice.Head:
                into.I64(Revision);
                into.I64(CompactedRevision);
                into.U64(_effectSum);
                into.I64(_event);
                into.Ballot(_leaseLeader);
                _next = StoreSlice.Leases;
                return true;
            case StoreSlice.Leases:
                _next = WriteLeases(into, bytesMax) ? StoreSlice.Leases
                    : CompactedRevision > 0 ? StoreSlice.Keys
                    : StoreSlice.Events;
                return true;
            case StoreSlice.Keys:
                _next = WriteKeys(into, bytesMax) ? StoreSlice.Keys : StoreSlice.Events;
                return true;
            case StoreSlice.Events:
                if (WriteEvents(into, bytesMax))
                {
                    return true;
                }
                _next = StoreSlice.Alarms;
                return _alarms.Length > 0 || HasAccess;
            case StoreSlice.Alarms:
                WriteAlarms(into);
                _next = StoreSlice.Access;
                return HasAccess;
            default:
                return WriteAccess(into, bytesMax);
        }
    }

    /// <summary>
    /// Closes the cursor. This is also possible before its end. The store can then reclaim the versions that the cursor
    /// needed.
    /// </summary>
    public void Close()
    {
        if (_isOpen)
        {
            _isOpen = false;
            _space.Unpin(_pinned);
        }
    }

    private bool WriteLeases(ByteWriter into, int bytesMax)
    {
        if (_lease == 0)
        {
            Array.Sort(_leases, static (left, right) => left.Id.CompareTo(right.Id));
        }
        for (; _lease < _leases.Length && into.Length < bytesMax; _lease++)
        {
            into.I64(_leases[_lease].Id);
            into.I64(_leases[_lease].TtlSeconds);
            into.U64(_leases[_lease].Checkpoint);
            into.Slot(_leases[_lease].GrantedIn);
            Written++;
        }
        return _lease < _leases.Length;
    }

    private void WriteAlarms(ByteWriter into)
    {
        foreach (var alarm in _alarms)
        {
            into.U64(alarm.Member);
            into.U8((byte)alarm.Kind);
            Written++;
        }
    }

    private bool WriteAccess(ByteWriter into, int bytesMax)
    {
        into.U64(_access.Revision);
        while (_accessChanges.MoveNext())
        {
            into.Bytes(_accessChanges.Current.ToCommand());
            if (into.Length >= bytesMax)
            {
                return true;
            }
        }
        return false;
    }

    private bool WriteKeys(ByteWriter into, int bytesMax)
    {
        var visits = 0;
        var position = _space.Index.Seek(_from);
        while (position.Leaf != 0)
        {
            ref var leaf = ref _space.Index.Leaf(position.Leaf);
            for (var slot = position.Slot; slot < leaf.Count; slot++)
            {
                if (LengthOf(into) >= bytesMax || visits >= VisitsPerSlice)
                {
                    // The index can change before the next slice, so the cursor keeps the key and not the position.
                    _from = _space.Bytes[leaf.Keys[slot]].ToArray();
                    return true;
                }
                visits++;
                WriteKey(into, _space.Before(leaf.Newest[slot], CompactedRevision, ref visits));
            }
            position = new KeyPosition(leaf.Next, 0, false);
        }
        return false;
    }

    private void WriteKey(ByteWriter into, uint number)
    {
        if (number == 0 || _space.Versions[number].IsDeleted)
        {
            return;
        }
        ref var record = ref _space.Versions[number];
        var numbers = _space.Versions.NumbersOf(in record);
        into.I64(numbers.ModRevision);
        into.I64(numbers.CreateRevision);
        into.I64(numbers.Version);
        into.I64(numbers.Lease);
        into.Bytes(_space.Bytes[record.Key]);
        WriteValue(into, in record);
        Written++;
    }

    private long LengthOf(ByteWriter slice) => slice.Length + (_local?.OmittedBytes ?? 0);

    private void WriteValue(ByteWriter into, in VersionRecord record)
    {
        if (record.IsInFile && _space.Values.PlaceOf(in record) is { IsLost: true } lost)
        {
            into.U32(LostMark);
            into.U32((uint)lost.Length);
            into.U32(lost.Checksum);
        }
        else if (!record.IsInFile || _local is null || !_local.TryOmit(into, _space.Values.PlaceOf(in record)))
        {
            into.Bytes(_space.Values.Of(in record));
        }
    }

    private bool WriteEvents(ByteWriter into, int bytesMax)
    {
        for (var visits = 0; _event < _endOfEvents && LengthOf(into) < bytesMax && visits < VisitsPerSlice; visits++)
        {
            if (visits % PreloadedKeys == 0)
            {
                PreloadKeys();
            }
            ref var record = ref _space.Versions[_space.Events[_event++]];
            into.U8(record.IsDeleted ? (byte)1 : (byte)0);
            into.I64(record.ModRevision);
            into.Bytes(_space.Bytes[record.Key]);
            if (!record.IsDeleted)
            {
                into.I64(_space.Versions.NumbersOf(in record).Lease);
                WriteValue(into, in record);
            }
            Written++;
        }
        if (_event < _endOfEvents)
        {
            // History fills most of a quota. So a reader that is faster than the writes must not keep what it has read.
            _pinned = _space.MovePin(_pinned, _space.Versions[_space.Events[_event]].ModRevision);
        }
        return _event < _endOfEvents;
    }

    /// <summary>Consecutive events mostly have adjacent records and values, but their keys are scattered.</summary>
    private void PreloadKeys()
    {
        Span<SlabRef> keys = stackalloc SlabRef[(int)Math.Min(PreloadedKeys, _endOfEvents - _event)];
        for (var i = 0; i < keys.Length; i++)
        {
            keys[i] = _space.Versions[_space.Events[_event + i]].Key;
        }
        foreach (var key in keys)
        {
            if (!key.IsNone)
            {
                ProcessorCache.Load(in _space.Bytes[key][0]);
            }
        }
    }
}
