using Synod.Contracts;
using Synod.Paxos;
using Synod.Storage.Disks;

namespace Synod.Storage.Snapshots;

/// <summary>
/// Manages the snapshot files of a node. Its owner calls <see cref="Turn"/>. One file is written at a time, in the
/// background, so that no sync of the journal is delayed. The two newest files are kept. A file is not deleted while a
/// peer reads it.
/// </summary>
/// <remarks>
/// If a snapshot cannot be written, it is discarded. The only effect is that the journal cannot be trimmed yet.
/// </remarks>
internal sealed class SnapshotFiles
{
    /// <summary>
    /// The number of kept files. If the newest one is damaged, the journal still contains everything since the other
    /// one.
    /// </summary>
    public const int KeptFiles = 2;

    /// <summary>A file counts as in use for this time after its last read.</summary>
    private static readonly TimeSpan ReadPatience = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(1);

    private sealed record Shown(SnapshotFile File);

    private readonly record struct Reading(Slot Slot, Instant Last);

    private readonly IDisk _disk;
    private readonly SnapshotScrub? _scrub;
    private readonly SnapshotMailboxes _mailboxes;
    private readonly List<SnapshotFile> _kept;
    private readonly List<string> _surplus;
    private readonly List<Reading> _readings = [];
    private readonly List<SnapshotExport> _exports = [];
    private readonly Queue<SnapshotEvent> _unposted = new();
    private ulong _requestId;
    private ulong _writeId;
    private ulong _deleteId;
    private bool _isFinishing;
    private SnapshotPiece _current;
    private bool _isWriting;
    private long _length;
    private Instant _begunAt;
    private volatile Shown? _newest;

    /// <summary>Starts with the existing files.</summary>
    /// <param name="disk">A disk handle for this object only.</param>
    /// <param name="mailboxes">The queues between the files and the core.</param>
    /// <param name="found">The undamaged snapshots, in the order of their slots.</param>
    /// <param name="damaged">The names of damaged snapshots.</param>
    /// <param name="scrub">Verifies the kept files regularly; null disables that.</param>
    public SnapshotFiles(
        IDisk disk, SnapshotMailboxes mailboxes, IEnumerable<SnapshotFile> found, IEnumerable<string> damaged,
        SnapshotScrub? scrub = null)
    {
        _scrub = scrub;
        _disk = disk;
        _mailboxes = mailboxes;
        _kept = [.. found];
        _surplus = [.. damaged];
        Show();
    }

    /// <summary>The number of snapshots of this node's own state since the start.</summary>
    public long Taken { get; private set; }

    /// <summary>The number of snapshots received from peers since the start.</summary>
    public long Received { get; private set; }

    /// <summary>The newest complete snapshot. Any thread may read it.</summary>
    public SnapshotFile Newest => _newest is { } newest ? newest.File : default;

    /// <summary>How long the last snapshot took, from its first piece until it was durable.</summary>
    public TimeSpan LastTook { get; private set; }

    /// <summary>
    /// All decrees up to this slot are in at least <see cref="KeptFiles"/> snapshots. The journal is not needed for
    /// them, even if the newest snapshot is damaged.
    /// </summary>
    public Slot CoveredUpTo => _kept.Count >= KeptFiles ? _kept[^KeptFiles].Slot : Slot.Zero;

    /// <summary>Opens a snapshot that omits values. The result returns its complete chunks in order.</summary>
    internal Func<SnapshotFile, Func<byte[]>>? Complete { get; init; }

    /// <summary>Does all work that is possible without waiting.</summary>
    /// <returns>The instant of the next turn, unless a message arrives earlier.</returns>
    public Instant Turn(Instant now)
    {
        while (_disk.TryTakeCompletion(out var completion))
        {
            Take(completion, now);
        }
        while (_writeId == 0 && _mailboxes.Pieces.TryTake(out var piece))
        {
            Take(piece, now);
        }
        while (_unposted.Count == 0 && _mailboxes.Reads.TryTake(out var read))
        {
            Answer(read, now);
        }
        var isExporting = _exports.Count > 0 && _unposted.Count == 0 && StepExports(now);

        if (!_isFinishing && _scrub?.Turn(now, _kept, out var damaged) is { } error)
        {
            ReportDamage(damaged, error);
        }
        var hasWork = _kept.Count > KeptFiles || _surplus.Count > 0 || _readings.Count > 0;
        if (hasWork && _deleteId == 0 && _kept.Count >= KeptFiles)
        {
            DeleteSurplus(now);
        }
        while (_unposted.TryPeek(out var e) && _mailboxes.Events.TryPost(e))
        {
            _unposted.Dequeue();
        }
        // A turn reads one piece, because the journal waits meanwhile. No further message announces the other reads.
        var canRead = _unposted.Count == 0 && _mailboxes.Reads.Count > 0;
        return isExporting || canRead ? now
            : _writeId != 0 || _deleteId != 0 || _unposted.Count > 0 || _exports.Exists(static e => e.IsAsked)
            ? now + PollEvery
            : Instant.Min(_kept.Count > KeptFiles ? now + ReadPatience : Instant.Never, _scrub?.Next ?? Instant.Never);
    }

    /// <summary>
    /// Stops using a damaged file. It stays on the disk for inspection until there are two undamaged ones.
    /// </summary>
    private void ReportDamage(SnapshotFile damaged, string why)
    {
        _kept.Remove(damaged);
        _surplus.Add(SnapshotName.Of(damaged.Slot));
        Show();
        _unposted.Enqueue(new SnapshotEvent(
            SnapshotEventKind.Damaged, default, damaged, Text: why, CoveredUpTo: CoveredUpTo, Newest: Newest));
    }

    private void Take(in SnapshotPiece piece, Instant now)
    {
        var isCurrent = _isWriting && piece.Origin == _current.Origin && piece.Slot == _current.Slot;
        if (piece.Step == SnapshotStep.Drop)
        {
            if (isCurrent)
            {
                Drop();
            }
            return;
        }
        if (piece.Offset == 0)
        {
            if (_isWriting && !isCurrent
                && _current.Origin == SnapshotOrigin.Peer && piece.Origin == SnapshotOrigin.Own)
            {
                Fail(piece, "a newer snapshot is being received from a peer");
                return;
            }
            if (_isWriting && !isCurrent)
            {
                Fail(_current, "another snapshot was started");
            }
            _begunAt = now;
            _length = 0;
        }
        else if (!isCurrent || piece.Offset != _length)
        {
            return; // A piece of a discarded snapshot.
        }
        _current = piece;
        _isWriting = true;
        _length = piece.Offset + piece.Bytes.Length;
        _writeId = Submit(DiskOperation.AppendAside, SnapshotName.Of(piece.Slot), piece.Offset, piece.Bytes);
    }

    private void Take(in DiskCompletion completion, Instant now)
    {
        if (completion.Id == _deleteId)
        {
            _deleteId = 0; // If the deletion failed, the next start finds the file.
            return;
        }
        if (completion.Id != _writeId)
        {
            return; // The completion belongs to a discarded file.
        }
        _writeId = 0;
        if (completion.Error is { } error)
        {
            _isWriting = false;
            _isFinishing = false;
            Fail(_current, error);
        }
        else if (_isFinishing)
        {
            _isFinishing = false;
            _isWriting = false;
            Finished(now);
        }
        else if (_current.Step == SnapshotStep.Last)
        {
            _isFinishing = true;
            _exports.RemoveAll(export => export.File.Slot == _current.Slot); // Their file is being replaced.
            _writeId = Submit(DiskOperation.FinishAside, SnapshotName.Of(_current.Slot), 0, default);
        }
        _current = _current with { Bytes = default };
    }

    private void Finished(Instant now)
    {
        var file = new SnapshotFile(_current.Slot, _length) { OmittedBytes = _current.OmittedBytes };
        _kept.RemoveAll(kept => kept.Slot == file.Slot);
        _kept.Add(file);
        _kept.Sort(static (a, b) => a.Slot.CompareTo(b.Slot));
        _surplus.Remove(SnapshotName.Of(file.Slot));
        _scrub?.Written(file.Slot);
        Show();
        LastTook = now - _begunAt;
        if (_current.Origin == SnapshotOrigin.Own)
        {
            Taken++;
        }
        else
        {
            Received++;
        }
        _unposted.Enqueue(new SnapshotEvent(
            SnapshotEventKind.Durable, _current.Origin, file, Took: LastTook, CoveredUpTo: CoveredUpTo));
    }

    private void Show() => _newest = _kept.Count > 0 ? new Shown(_kept[^1]) : null;

    private void Drop()
    {
        Check.That(_writeId == 0);
        _isWriting = false;
        Submit(DiskOperation.DropAside, SnapshotName.Of(_current.Slot), 0, default);
    }

    private void Fail(in SnapshotPiece piece, string why) => _unposted.Enqueue(new SnapshotEvent(
        SnapshotEventKind.Failed, piece.Origin, new SnapshotFile(piece.Slot, piece.Offset), Text: why));

    private void Answer(in SnapshotRead read, Instant now)
    {
        var slot = read.Slot;
        var file = _kept.Find(kept => kept.Slot == slot);
        // A file that is opened just before it is replaced would keep its old content for all later reads.
        var isReplaced = _isFinishing && _current.Slot == slot;
        if (file.Slot == Slot.Zero || isReplaced || read.Offset < 0 || read.Offset >= file.WholeBytes)
        {
            _unposted.Enqueue(new SnapshotEvent(
                SnapshotEventKind.Gone, default, new SnapshotFile(read.Slot, 0), read.Reader, read.Offset));
            return;
        }
        _readings.RemoveAll(reading => reading.Slot == slot);
        _readings.Add(new Reading(slot, now));
        if (file.OmittedBytes is not null)
        {
            ExportOf(read, file).Ask(read);
            return;
        }

        var bytes = new byte[(int)Math.Min(read.BytesMax, file.Bytes - read.Offset)];
        try
        {
            var count = _disk.Read(SnapshotName.Of(slot), read.Offset, bytes);
            _unposted.Enqueue(new SnapshotEvent(
                SnapshotEventKind.Read, default, file, read.Reader, read.Offset, bytes.AsMemory(0, count)));
        }
        catch (IOException e)
        {
            _unposted.Enqueue(new SnapshotEvent(
                SnapshotEventKind.Gone, default, file, read.Reader, read.Offset, Text: e.Message));
        }
    }

    private SnapshotExport ExportOf(SnapshotRead read, SnapshotFile file)
    {
        _exports.RemoveAll(old => old.Peer == read.Reader && (old.File != file || !old.Reaches(read)));
        if (_exports.Find(export => export.Peer == read.Reader) is not { } found)
        {
            _exports.Add(found = new SnapshotExport(read.Reader, file, Complete!(file)));
        }

        return found;
    }

    /// <returns>Whether a peer still waits for its piece.</returns>
    private bool StepExports(Instant now)
    {
        _exports.RemoveAll(export => !_kept.Contains(export.File)
            || !_readings.Exists(reading => reading.Slot == export.File.Slot && now - reading.Last < ReadPatience));
        foreach (var export in _exports.FindAll(static export => export.IsAsked))
        {
            try
            {
                if (export.Step() is { } piece)
                {
                    _unposted.Enqueue(new SnapshotEvent(
                        SnapshotEventKind.Read, default, export.File, export.Peer, piece.Offset, piece.Bytes));
                }
            }
            catch (Exception e) when (e is IOException or StateStorageException)
            {
                _exports.Remove(export);
                _unposted.Enqueue(new SnapshotEvent(
                    SnapshotEventKind.Gone, default, export.File, export.Peer, export.Offset, Text: e.Message));
                if (e is IOException && !DiskErrors.IsOutOfDescriptors(e) && _kept.Contains(export.File))
                {
                    ReportDamage(export.File, e.Message);
                }
            }
        }

        return _exports.Exists(static export => export.IsAsked);
    }

    private void DeleteSurplus(Instant now)
    {
        _readings.RemoveAll(reading => now - reading.Last >= ReadPatience);
        for (var i = 0; i + KeptFiles < _kept.Count; i++)
        {
            var slot = _kept[i].Slot;
            if (!_readings.Exists(reading => reading.Slot == slot))
            {
                _surplus.Add(SnapshotName.Of(slot));
                _kept.RemoveAt(i);
                break;
            }
        }
        if (_surplus.Count > 0)
        {
            _deleteId = Submit(DiskOperation.Delete, _surplus[0], 0, default);
            _surplus.RemoveAt(0);
        }
    }

    private ulong Submit(DiskOperation operation, string name, long offset, ReadOnlyMemory<byte> bytes)
    {
        _disk.Submit(new DiskRequest(++_requestId, operation, name, offset, bytes, 0));
        return _requestId;
    }
}
