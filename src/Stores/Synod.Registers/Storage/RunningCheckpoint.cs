using Synod.Contracts;
using Synod.Contracts.Index;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Registers.Expiry;
using Synod.Storage.Snapshots;

namespace Synod.Registers.Storage;

/// <summary>
/// One checkpoint of a table that keeps changing. A cursor walks over the registers in the order of their keys, one
/// slice per turn. Recovery replays all records since the checkpoint began. This gives the newest states, because each
/// record holds the complete state of its registers, or a patch that names the state before it.
/// </summary>
/// <remarks>
/// The file is completed only after the journal has made all states in it durable. Otherwise a state could exist in the
/// newest checkpoint alone, and damage to that file would lose it.
/// </remarks>
internal sealed class RunningCheckpoint(
    RegisterTable table, ExpiryClock expiries, RecordOutbox records, DataIdentity identity, int sliceBytes)
{
    private enum Stage
    {
        Beginning,
        Reading,
        WaitingForJournal,
        WaitingForFile,
    }

    private readonly ByteWriter _slice = new();
    private Stage _stage;

    /// <summary>The last key that was read; null before the first.</summary>
    private byte[]? _lastKey;

    /// <summary>After the reading: the newest record whose states the checkpoint can contain.</summary>
    private ulong _contains;
    private uint _chain = SnapshotChunk.FirstChain;
    private long _length;

    /// <summary>The last record before the checkpoint. It names the file.</summary>
    public Slot BegunAfter { get; } = new(records.LastRecord);

    /// <summary>The <see cref="RecordOutbox.ReplayBytes"/> at that time.</summary>
    public long JournalBytes { get; } = records.ReplayBytes;

    /// <summary>Whether its last piece is made.</summary>
    public bool HasEnded => _stage == Stage.WaitingForFile;

    public bool CanContinue => _stage == Stage.WaitingForJournal ? records.PersistedUpTo >= _contains : !HasEnded;

    /// <summary>The next piece of the file; null while the checkpoint waits.</summary>
    public SnapshotPiece? NextPiece()
    {
        if (_stage == Stage.Beginning)
        {
            _stage = Stage.Reading;
            new CheckpointHeader(identity, BegunAfter.Number).Write(_slice);
            return Seal(CheckpointChunk.Header, SnapshotStep.Piece);
        }
        if (_stage == Stage.Reading && TryReadSlice())
        {
            return Seal(CheckpointChunk.States, SnapshotStep.Piece);
        }
        if (_stage == Stage.WaitingForJournal && CanContinue)
        {
            _stage = Stage.WaitingForFile;
            return Seal(CheckpointChunk.End, SnapshotStep.Last);
        }
        return null;
    }

    /// <summary>Returns the piece that discards the file.</summary>
    public SnapshotPiece Drop()
    {
        Check.That(!HasEnded);
        _stage = Stage.WaitingForFile;
        return new SnapshotPiece(SnapshotOrigin.Own, BegunAfter, _length, default, SnapshotStep.Drop);
    }

    /// <returns>False if no register was left.</returns>
    private bool TryReadSlice()
    {
        var position = table.Seek(_lastKey ?? [], inclusive: _lastKey is null);
        var last = default(KeyPosition);
        while (position.Leaf != 0 && _slice.Length < sliceBytes)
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
            _stage = Stage.WaitingForJournal;
            _contains = records.LastRecord;
        }
        if (last.Leaf == 0)
        {
            return false;
        }
        _lastKey = table.View(last).Key.ToArray();
        return true;
    }

    private SnapshotPiece Seal(CheckpointChunk kind, SnapshotStep step)
    {
        var bytes = SnapshotChunk.Seal((byte)kind, CheckpointHeader.Version, _slice.Span, ref _chain);
        var piece = new SnapshotPiece(SnapshotOrigin.Own, BegunAfter, _length, bytes, step);
        _slice.Clear();
        _length += bytes.Length;
        return piece;
    }
}
