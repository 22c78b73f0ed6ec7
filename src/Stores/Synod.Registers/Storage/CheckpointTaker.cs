using Synod.Contracts;
using Synod.Paxos;
using Synod.Registers.Expiry;
using Synod.Storage.Snapshots;

namespace Synod.Registers.Storage;

/// <summary>Decides when a <see cref="RunningCheckpoint"/> begins, and passes its pieces to the disk.</summary>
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

    /// <summary>Null between two checkpoints.</summary>
    private RunningCheckpoint? _running;

    /// <summary>A piece of it for which the disk had no room.</summary>
    private SnapshotPiece? _unposted;
    private long _lastBytes = newest.Bytes;
    private long _bytesBefore = -bytesSinceNewest;
    private bool _isWanted;
    private Slot _newestSound = newest.Slot;
    private Instant _notBefore = new(long.MinValue);

    /// <summary>Requests a new checkpoint, because a stored one is damaged.</summary>
    /// <param name="newestSound">The newest undamaged one; the default if there is none.</param>
    public void Replace(in SnapshotFile newestSound) => (_isWanted, _newestSound) = (true, newestSound.Slot);

    /// <summary>Ends a checkpoint that was stored or discarded.</summary>
    public void Ended(Instant now, in SnapshotFile file, bool isDurable)
    {
        if (_running is not { } ended || file.Slot != ended.BegunAfter)
        {
            return;
        }
        _running = null;
        _unposted = null;
        if (isDurable)
        {
            _lastBytes = file.Bytes;
            _bytesBefore = ended.JournalBytes;
            _isWanted = false;
            _newestSound = file.Slot;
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
        if (_running is { HasEnded: false })
        {
            _unposted = _running.Drop();
            _notBefore = now + options.RetryAfter;
        }
    }

    /// <summary>Writes one slice. All changes of the table must be in complete records.</summary>
    /// <returns>When the next turn is due, if no event comes.</returns>
    public Instant Turn(Instant now)
    {
        Check.That(!records.HasOpenRecord);
        if (_running is null)
        {
            if (!IsDue)
            {
                return Instant.Never;
            }
            if (now < _notBefore)
            {
                return _notBefore;
            }
            _running = new RunningCheckpoint(table, expiries, records, identity, options.SliceBytes);
        }
        _unposted ??= _running.NextPiece();
        if (_unposted is { } piece)
        {
            if (!files.TryPost(piece))
            {
                return now + RoomTick;
            }
            _unposted = null;
            if (piece.Step == SnapshotStep.Drop)
            {
                _running = null;
            }
        }
        return _running is { CanContinue: true } ? now : Instant.Never;
    }

    private bool IsDue => records.LastRecord > _newestSound.Number && (_isWanted || records.ReplayBytes - _bytesBefore
        >= Math.Max(options.JournalBytesMin, _lastBytes * options.JournalPerCheckpointMin));
}
