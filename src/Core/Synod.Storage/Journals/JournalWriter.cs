using Synod.Contracts;
using Synod.Paxos;
using Synod.Storage.Disks;
using Synod.Storage.Format;
using Synod.Storage.Recovery;

namespace Synod.Storage.Journals;

/// <summary>
/// Writes the waiting batches of a journal with one append and one sync, and the mark that says how far the records are
/// synced. There is one write at a time.
/// </summary>
internal sealed class JournalWriter
{
    private readonly IDisk _disk;
    private readonly JournalOptions _options;
    private readonly JournalMailboxes _mailboxes;
    private readonly SegmentSupply _segments;
    private readonly SegmentTrimmer _trimmer;
    private readonly PositionIndex _index;
    private readonly WriteBuffer _write;
    private readonly JournalProbe _probe;
    private readonly byte[] _markSector = new byte[MarkSector.SectorBytes];

    private byte[] _carry;
    private int _carryLength;
    private JournalBatch? _held;
    private Instant _heldSince = Instant.Never;
    private Instant? _idleSince;
    private ulong _writeId;
    private ulong _markId;
    private ulong _lastNumber;
    private ulong _batchesTaken;
    private MarkSector _mark;
    private MarkSector _markInProgress;
    private bool _isReplacingMark;

    /// <summary>A full disk refuses a new mark file. Until the next attempt, marks are written in place.</summary>
    private Instant _replaceMarkAt = new(long.MinValue);
    private long _oldestUnsyncedNanoseconds = long.MaxValue;

    internal JournalWriter(
        IDisk disk, JournalOptions options, JournalMailboxes mailboxes, SegmentSupply segments, SegmentTrimmer trimmer,
        RecoveredJournal recovered)
    {
        _disk = disk;
        _options = options;
        _mailboxes = mailboxes;
        _segments = segments;
        _trimmer = trimmer;
        _index = recovered.Index;
        _probe = new JournalProbe(mailboxes);
        _write = new WriteBuffer(options.Salt);
        _write.Continue(recovered.Chain, recovered.HostChain);
        _lastNumber = recovered.Report.LastNumber;
        _mark = recovered.Mark;
        _carry = recovered.Carry.ToArray();
        _carryLength = _carry.Length;
        SyncedUpTo = _lastNumber;
    }

    /// <summary>The number of the last synced record.</summary>
    internal ulong SyncedUpTo { get; private set; }

    /// <summary>Whether a write is in progress.</summary>
    internal bool IsBusy => _writeId != 0 || _markId != 0;

    /// <summary>Whether a batch waits for a write or for a segment with enough room.</summary>
    internal bool HasWaitingBatch => _held is not null;

    /// <summary>See <see cref="Journal.OldestUnsyncedSince"/>.</summary>
    internal Instant OldestUnsyncedSince => new(Volatile.Read(ref _oldestUnsyncedNanoseconds));

    internal DurationHistogram SyncTimes { get; } = new(DurationHistogram.DoublingBounds(0.001, 14));

    /// <summary>The last synced mark.</summary>
    internal MarkSector Mark => _mark;

    /// <summary>True until a mark has replaced the whole file.</summary>
    internal bool IsMarkDamaged { get; set; }

    /// <summary>The instant of the next turn.</summary>
    internal Instant NextTurn(Instant now) => IsBusy ? Instant.Never
        : _idleSince is null || IsOpeningDue ? now : Instant.Min(IdleMarkDue, ReplacementDue);

    private bool IsOpeningDue => _trimmer.NeedsOpening && _segments.NextIsReady;

    /// <summary>
    /// A new segment needs a mark immediately. Otherwise recovery could not detect the loss of the segment.
    /// </summary>
    private Instant SegmentMarkDue =>
        _mark.Segment < _segments.Current.Number ? new Instant(long.MinValue) : ReplacementDue;

    private Instant ReplacementDue => IsMarkDamaged ? _replaceMarkAt : Instant.Never;

    private Instant IdleMarkDue =>
        _probe.NeedsWrite && _held is null ? new Instant(long.MinValue)
        : _mark.SyncedUpTo < SyncedUpTo && _idleSince is { } since ? since + _options.IdleBeforeMark
        : Instant.Never;

    /// <summary>The batches that are durable, or in the write that begins.</summary>
    private ulong BatchesWritten => _held is null ? _batchesTaken : _batchesTaken - 1;

    /// <summary>
    /// Begins a turn. The disk may have blocked the thread during the last one, so only now the time is known from which on
    /// the journal is idle.
    /// </summary>
    internal void BeginTurn(Instant now)
    {
        _idleSince ??= now;
        _probe.Take(_batchesTaken);
    }

    /// <summary>Starts the next write, if there is one and none is in progress.</summary>
    /// <returns>Whether a write was started.</returns>
    internal bool Turn(Instant now, ref ulong lastRequestId) => !IsBusy
        && (StartMark(now, SegmentMarkDue, ref lastRequestId)
            || StartOpening(ref lastRequestId)
            || StartWrite(now, ref lastRequestId)
            || StartMark(now, IdleMarkDue, ref lastRequestId));

    /// <summary>Processes the completion of a write.</summary>
    /// <returns>The error, which is a fault of the journal, or null.</returns>
    internal string? Complete(in DiskCompletion completion)
    {
        Check.That(completion.Id != 0 && (completion.Id == _writeId || completion.Id == _markId));
        if (completion.Id == _markId && _isReplacingMark && completion.OutOfSpace)
        {
            _markId = 0;
            return null;
        }
        if (completion.Error is not null)
        {
            return completion.Id == _writeId
                ? $"A write or sync of the journal failed: {completion.Error}"
                : $"A write or sync of the journal's mark failed: {completion.Error}";
        }
        _probe.WriteSynced();
        if (completion.Id == _markId)
        {
            _markId = 0;
            _mark = _markInProgress;
            IsMarkDamaged &= !_isReplacingMark;
            _trimmer.OpeningIsSafe(_mark.Segment);
            return null;
        }
        _writeId = 0;
        // Only the written records. A later batch gets its own completion.
        SyncedUpTo = Math.Max(SyncedUpTo, _write.LastNumber);
        _options.Observer?.Synced(SyncedUpTo);
        _write.MoveInto(_index);
        SyncTimes.Record(completion.Took);
        _idleSince = null;
        SetOldestUnsynced(_held is null ? Instant.Never : _heldSince);
        return null;
    }

    /// <summary>
    /// Discards all waiting batches after a fault. They are never persisted, and the fault tells the core.
    /// </summary>
    internal void DropBatches()
    {
        if (_held is not null)
        {
            GiveBack(_held);
            _held = null;
        }
        while (_mailboxes.Batches.TryTake(out var batch))
        {
            GiveBack(batch);
        }
    }

    private bool StartWrite(Instant now, ref ulong lastRequestId)
    {
        if (!TakeBatch(now))
        {
            return false;
        }
        SetOldestUnsynced(_heldSince);
        var segment = _segments.Current;
        if (!FitsBehind(0, segment))
        {
            if (!_segments.NextIsReady)
            {
                return false; // It is being created, or there is no disk space. The batch waits.
            }
            segment = EnterSegment();
        }
        else
        {
            _write.Begin(segment.Number, segment.Position, segment.Alignment);
        }
        do
        {
            CopyHeld();
        }
        while (TakeBatch(now)
            && _write.Length + _held!.SizeInBytes <= _options.WriteBytesMax
            && FitsBehind(_write.Length, segment));
        SubmitWrite(ref lastRequestId);
        return true;
    }

    /// <summary>Begins a segment without a record, because an idle journal must be repaired too.</summary>
    private bool StartOpening(ref ulong lastRequestId)
    {
        if (!IsOpeningDue)
        {
            return false;
        }
        EnterSegment();
        SubmitWrite(ref lastRequestId);
        return true;
    }

    private SegmentPlace EnterSegment()
    {
        _segments.Enter();
        var segment = _segments.Current;
        _trimmer.Enter(segment.Number);
        _write.Begin(segment.Number, 0, segment.Alignment);
        _write.AppendOpening(SyncedUpTo, _trimmer.OldestNeeded, _carry.AsSpan(0, _carryLength));
        return segment;
    }

    private void SubmitWrite(ref ulong lastRequestId)
    {
        var bytes = _write.Finish(SyncedUpTo);
        _segments.Advance(bytes.Length);
        _trimmer.Wrote(_write.LastNumber, _write.HighestKey);
        _probe.WriteBegun(BatchesWritten);
        _writeId = ++lastRequestId;
        _disk.Submit(new DiskRequest(
            _writeId, DiskOperation.WriteAndSync, _segments.CurrentName, _write.Offset, bytes,
            _segments.Current.Room));
    }

    private bool StartMark(Instant now, Instant due, ref ulong lastRequestId)
    {
        if (now < due || due == Instant.Never)
        {
            return false;
        }
        _markInProgress = new MarkSector(_mark.Sequence + 1, SyncedUpTo, _segments.Current.Number);
        _markInProgress.WriteTo(_markSector);
        _probe.WriteBegun(BatchesWritten);
        _markId = ++lastRequestId;
        _isReplacingMark = now >= ReplacementDue;
        if (_isReplacingMark)
        {
            _replaceMarkAt = now + _options.SpaceRetryEvery;
            var file = new byte[MarkSector.FileBytes];
            _markSector.CopyTo(file, _markInProgress.Offset);
            _disk.Submit(new DiskRequest(_markId, DiskOperation.ReplaceWhole, SegmentName.MarkFile, 0, file, 0));
            return true;
        }
        _disk.Submit(new DiskRequest(
            _markId, DiskOperation.WriteAndSync, SegmentName.MarkFile, _markInProgress.Offset, _markSector, 0));
        return true;
    }

    private bool TakeBatch(Instant now)
    {
        while (_held is null && _mailboxes.Batches.TryTake(out var batch))
        {
            _batchesTaken++;
            if (batch.Count == 0)
            {
                KeepCarry(batch);
                GiveBack(batch);
                continue;
            }
            Check.That(batch.FirstNumber == _lastNumber + 1);
            _lastNumber = batch.LastNumber;
            _held = batch;
            _heldSince = now;
        }
        return _held is not null;
    }

    private bool FitsBehind(int before, in SegmentPlace segment) =>
        WriteBuffer.RoundUp(before + _held!.SizeInBytes, segment.Alignment) <= segment.Room;

    private void CopyHeld()
    {
        var batch = _held!;
        _held = null;
        _write.Append(batch.Bytes);
        KeepCarry(batch);
        GiveBack(batch);
    }

    private void KeepCarry(JournalBatch batch)
    {
        if (batch.HasCarry)
        {
            _carry = _carry.Length < batch.Carry.Length ? new byte[batch.Carry.Length] : _carry;
            batch.Carry.CopyTo(_carry);
            _carryLength = batch.Carry.Length;
            _trimmer.Trim(batch.TrimmedUpTo);
            _index.Drop(batch.TrimGroup, batch.TrimmedUpTo);
        }
    }

    private void GiveBack(JournalBatch batch)
    {
        batch.Clear();
        _mailboxes.Spent.TryPost(batch); // If the pool is full, the garbage collector frees the batch.
    }

    private void SetOldestUnsynced(Instant since) =>
        Volatile.Write(ref _oldestUnsyncedNanoseconds, since.Nanoseconds);
}
