using Synod.Contracts;
using Synod.Contracts.Index;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Registers.Expiry;
using Synod.Storage.Snapshots;

namespace Synod.Registers.Storage;

/// <summary>
/// Writes checkpoints of a table that keeps changing. A cursor walks over the registers in the order of their keys, one
/// slice per turn. Recovery replays all records since the checkpoint began. This gives the newest states, because each
/// record holds the complete state of its registers.
/// </summary>
/// <remarks>
/// The file is completed only after the journal has made all states in it durable. Otherwise a state could exist in the
/// newest checkpoint alone, and damage to that file would lose it.
/// </remarks>
/// <param name="table">The registers.</param>
/// <param name="expiries">Since when this node has known their times to live.</param>
/// <param name="records">Their journal records.</param>
/// <param name="options">When checkpoints are taken.</param>
/// <param name="identity">The identity of the data directory.</param>
/// <param name="files">Receives the pieces of the checkpoint file.</param>
/// <param name="newest">The newest checkpoint; the default if there is none. Its slot is a record number.</param>
/// <param name="bytesSinceNewest">The bytes of the journal's records since then.</param>
internal sealed class CheckpointTaker(
    RegisterTable table, ExpiryClock expiries, RecordOutbox records, CheckpointOptions options, DataIdentity identity,
    Mailbox<SnapshotPiece> files, SnapshotFile newest, long bytesSinceNewest)
{
    private static readonly TimeSpan RoomTick = TimeSpan.FromMilliseconds(1);

    private enum Phase
    {
        Idle,
        Reading,
        WaitingForJournal,
        WaitingForFile,
    }

    private readonly ByteWriter _slice = new();
    private Phase _phase;
    private SnapshotPiece _unposted;
    private Slot _begunAfter;
    private byte[] _lastKey = [];
    private bool _hasLastKey;
    private ulong _contains;
    private uint _chain;
    private long _length;
    private long _lastBytes = newest.Bytes;
    private long _bytesBefore = -bytesSinceNewest;
    private long _bytesAtBegin;
    private bool _isWanted;
    private Slot _newestSound = newest.Slot;
    private Instant _notBefore = new(long.MinValue);

    /// <summary>Requests a new checkpoint, because a stored one is damaged.</summary>
    /// <param name="newestSound">The newest undamaged one; the default if there is none.</param>
    public void Replace(in SnapshotFile newestSound) => (_isWanted, _newestSound) = (true, newestSound.Slot);

    /// <summary>Ends a checkpoint that was stored or discarded.</summary>
    public void Ended(Instant now, in SnapshotFile file, bool isDurable)
    {
        if (_phase == Phase.Idle || file.Slot != _begunAfter)
        {
            return;
        }
        (_phase, _unposted) = (Phase.Idle, default);
        if (isDurable)
        {
            (_lastBytes, _bytesBefore, _isWanted, _newestSound) = (file.Bytes, _bytesAtBegin, false, file.Slot);
        }
        else
        {
            _notBefore = now + options.RetryAfter;
        }
    }

    /// <summary>
    /// Discards an unfinished checkpoint, because it takes disk space that the journal needs. Otherwise the checkpoint
    /// and the journal would wait for each other.
    /// </summary>
    public void GiveUp(Instant now)
    {
        if (_phase is Phase.Reading or Phase.WaitingForJournal)
        {
            _phase = Phase.WaitingForFile;
            _unposted = new SnapshotPiece(SnapshotOrigin.Own, _begunAfter, _length, default, SnapshotStep.Drop);
            _notBefore = now + options.RetryAfter;
        }
    }

    /// <summary>Writes one slice. All changes of the table must be in complete records.</summary>
    /// <returns>When the next turn is due, if no event comes.</returns>
    public Instant Turn(Instant now)
    {
        Check.That(!records.HasOpenRecord);
        if (_phase == Phase.Idle)
        {
            if (!IsDue)
            {
                return Instant.Never;
            }
            if (now < _notBefore)
            {
                return _notBefore;
            }
            Begin();
        }
        if (_unposted.Slot == Slot.Zero && _phase == Phase.Reading)
        {
            ReadSlice();
        }
        if (_phase == Phase.WaitingForJournal && _unposted.Slot == Slot.Zero && JournalIsReady)
        {
            Seal(CheckpointChunk.End, SnapshotStep.Last);
            _phase = Phase.WaitingForFile;
        }
        if (_unposted.Slot != Slot.Zero)
        {
            if (!files.TryPost(_unposted))
            {
                return now + RoomTick;
            }
            if (_unposted.Step == SnapshotStep.Drop)
            {
                _phase = Phase.Idle;
            }
            _unposted = default;
        }
        return _phase == Phase.Reading || (_phase == Phase.WaitingForJournal && JournalIsReady) ? now : Instant.Never;
    }

    private bool JournalIsReady => records.PersistedUpTo >= _contains;

    private bool IsDue => records.LastRecord > _newestSound.Number && (_isWanted || records.Bytes - _bytesBefore
        >= Math.Max(options.JournalBytesMin, _lastBytes * options.JournalPerCheckpointMin));

    private void Begin()
    {
        _phase = Phase.Reading;
        _begunAfter = new Slot(records.LastRecord);
        _bytesAtBegin = records.Bytes;
        (_hasLastKey, _length, _chain) = (false, 0, SnapshotChunk.FirstChain);
        _slice.Clear();
        new CheckpointHeader(identity, records.LastRecord).Write(_slice);
        Seal(CheckpointChunk.Header, SnapshotStep.Piece);
    }

    private void ReadSlice()
    {
        _slice.Clear();
        var position = table.Seek(_hasLastKey ? _lastKey : [], inclusive: !_hasLastKey);
        var last = default(KeyPosition);
        while (position.Leaf != 0 && _slice.Length < options.SliceBytes)
        {
            var register = table.View(position);
            StateRecordCodec.WriteState(_slice, register);
            if (expiries.SinceOf(register.Key, register.Value) is { } since)
            {
                StateRecordCodec.WriteExpiresSince(_slice, since);
            }
            last = position;
            position = table.Next(position);
        }
        if (position.Leaf == 0)
        {
            _phase = Phase.WaitingForJournal;
            _contains = records.LastRecord;
        }
        if (last.Leaf != 0)
        {
            _lastKey = table.View(last).Key.ToArray();
            _hasLastKey = true;
            Seal(CheckpointChunk.States, SnapshotStep.Piece);
        }
    }

    private void Seal(CheckpointChunk kind, SnapshotStep step)
    {
        var bytes = SnapshotChunk.Seal((byte)kind, CheckpointHeader.Version, _slice.Span, ref _chain);
        _slice.Clear();
        _unposted = new SnapshotPiece(SnapshotOrigin.Own, _begunAfter, _length, bytes, step);
        _length += bytes.Length;
    }
}
