using System.Buffers.Binary;
using Synod.KeyValue.Access;
using Synod.KeyValue.Snapshots;
using Synod.Paxos;
using Synod.Storage.Bolt;

namespace Synod.KeyValue.Archives;

/// <summary>
/// Writes a store as a database file of etcd, as it was when the cursor was opened. Commands can be applied between the
/// calls, and each call does a limited amount of work.
/// </summary>
/// <remarks>
/// The file starts with its own length, so the cursor reads the store twice. The first pass only adds up lengths.
/// Members and alarms are omitted, because a restored cluster has its own.
/// </remarks>
internal sealed class EtcdSnapshotCursor
{
    private const int VisitsPerTurn = StoreCursor.VisitsPerSlice;
    private const int LeaseKeyBytes = sizeof(long);

    private enum Step
    {
        Gather,
        Begin,
        Keys,
        Leases,
        End,
        Done,
    }

    private readonly RevisionCursor _store;
    private readonly (long Id, long TtlSeconds)[] _leases;
    private readonly AccessState _access;
    private readonly ulong _appliedUpTo;
    private readonly byte[] _key = new byte[EtcdRevision.DeleteBytes];
    private BoltWriter _file = new();
    private Step _step;
    private int _lease;
    private long _written;
    private long _length;

    public EtcdSnapshotCursor(OrderedStore store, Slot appliedUpTo)
    {
        _store = store.OpenRevisionCursor();
        _access = store.Access;
        _leases = [.. _store.Leases];
        // etcd orders leases by the bytes of their ids.
        Array.Sort(_leases, static (left, right) => ((ulong)left.Id).CompareTo((ulong)right.Id));
        _appliedUpTo = appliedUpTo.Number;
    }

    /// <summary>The revision of the store when the cursor was opened.</summary>
    public long Revision => _store.Revision;

    /// <summary>The number of bytes that follow. It is valid only after the first bytes were returned.</summary>
    public long Remaining => _length - _written;

    /// <summary>Whether all bytes were returned.</summary>
    public bool IsAtEnd => _step == Step.Done;

    /// <inheritdoc cref="StoreCursor.KeepsCompacted"/>
    public bool KeepsCompacted => _store.KeepsCompacted;

    /// <summary>Continues the file.</summary>
    /// <param name="bytesMax">The target length. The last record can exceed it.</param>
    /// <returns>The next bytes. The array is empty while the cursor prepares them.</returns>
    public byte[] Next(int bytesMax)
    {
        Check.That(!IsAtEnd);
        switch (_step)
        {
            case Step.Gather:
                _step = _store.Gather(VisitsPerTurn) ? Step.Gather : Step.Begin;
                break;
            case Step.Begin:
                Begin();
                _step = Step.Keys;
                break;
            case Step.Keys:
                _step = WriteKeys(bytesMax) ? Step.Keys : Step.Leases;
                break;
            case Step.Leases:
                _step = WriteLeases(bytesMax) ? Step.Leases : Step.End;
                break;
            default:
                End();
                break;
        }
        if (_file.IsMeasuring)
        {
            return [];
        }
        var bytes = _file.Take();
        _written += bytes.Length;
        return bytes;
    }

    /// <summary>Closes the cursor. This is also possible before its end.</summary>
    public void Close() => _store.Close();

    private void Begin()
    {
        foreach (var name in EtcdSchema.Empty)
        {
            _file.BeginBucket(name);
            _file.EndBucket();
        }
        EtcdAccessBuckets.Write(_file, _access);
        _file.BeginBucket(EtcdSchema.Key);
    }

    private bool WriteKeys(int bytesMax)
    {
        for (var visits = 0; visits < VisitsPerTurn && _file.Waiting < bytesMax; visits++)
        {
            if (!_store.MoveNext())
            {
                _file.EndBucket();
                _file.BeginBucket(EtcdSchema.Lease);
                return false;
            }
            var pair = _store.Current;
            var isDelete = _store.IsDelete;
            var key = new EtcdRevision(pair.ModRevision, _store.PlaceInRevision, isDelete).Write(_key);
            var into = _file.Add(key, EtcdMessages.Measure(pair, isDelete));
            if (!_file.IsMeasuring)
            {
                EtcdMessages.Write(pair, isDelete, into);
            }
        }
        return true;
    }

    private bool WriteLeases(int bytesMax)
    {
        Span<byte> key = stackalloc byte[LeaseKeyBytes];
        for (var visits = 0; visits < VisitsPerTurn && _file.Waiting < bytesMax; visits++)
        {
            if (_lease == _leases.Length)
            {
                _file.EndBucket();
                return false;
            }
            var (id, ttl) = _leases[_lease++];
            BinaryPrimitives.WriteInt64BigEndian(key, id);
            var into = _file.Add(key, EtcdMessages.MeasureLease(id, ttl));
            if (!_file.IsMeasuring)
            {
                EtcdMessages.WriteLease(id, ttl, into);
            }
        }
        return true;
    }

    private void End()
    {
        _file.BeginBucket(EtcdSchema.Meta);
        Span<byte> index = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(index, _appliedUpTo);
        AddMeta(EtcdSchema.ConsistentIndex, index);
        if (_store.CompactedRevision > 0)
        {
            var compacted = new EtcdRevision(_store.CompactedRevision, 0).Write(_key);
            AddMeta(EtcdSchema.FinishedCompaction, compacted);
            AddMeta(EtcdSchema.ScheduledCompaction, compacted);
        }
        _file.EndBucket();
        var extent = _file.End();
        if (!_file.IsMeasuring)
        {
            _store.Close();
            _step = Step.Done;
            return;
        }
        _length = extent.Bytes;
        _file = new BoltWriter(extent);
        _lease = 0;
        _store.Rewind();
        _step = Step.Begin;
    }

    private void AddMeta(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var into = _file.Add(key, value.Length);
        if (!_file.IsMeasuring)
        {
            value.CopyTo(into);
        }
    }
}
