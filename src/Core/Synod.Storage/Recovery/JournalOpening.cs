using Synod.Paxos;
using Synod.Storage.Disks;
using Synod.Storage.Format;
using Synod.Storage.Journals;

namespace Synod.Storage.Recovery;

/// <summary>
/// Recovers and opens a journal: it reads all segments, decides by <see cref="RecoveryTable"/>, and carries the
/// decision out. The node must not answer any message before recovery is complete. After a crash during recovery, a new
/// recovery succeeds.
/// </summary>
/// <remarks>
/// Records above the mark may come from a cache whose sync failed or never happened (Rebello et al., Can Applications
/// Recover from fsync Failures?, ATC'20). So they are copied into a new segment. The copies are synced before the
/// opening of that segment is written, and are valid only with it. The old records stay valid until then.
/// <see cref="InPlaceRepair"/> is used instead if that segment finds no space, or would waste the last one.
/// </remarks>
internal sealed class JournalOpening
{
    private readonly IDisk _disk;
    private readonly JournalOptions _options;
    private readonly IRecordVisitor _visitor;
    private readonly RecordCursor _cursor;
    private readonly SegmentReader _reader;
    private readonly PositionIndex _index = new();
    private readonly IEnumerator<DiskRequest> _requests;
    private SegmentSurvey _survey = null!;
    private JournalWalk _walk = null!;
    private MarkCopies _markCopies;
    private MarkSector _mark;
    private SegmentPlace _current;
    private SegmentRange _currentRange;
    private List<SegmentRange> _older = [];
    private uint _chain;
    private uint _hostChain;
    private ulong _requestId;
    private ulong _awaited;
    private bool _repairsInPlace;

    /// <summary>Prepares the recovery. Nothing is read before the first step.</summary>
    public JournalOpening(IDisk disk, JournalOptions options, IRecordVisitor visitor)
    {
        options.Validate();
        _disk = disk;
        _options = options;
        _visitor = visitor;
        _reader = new SegmentReader(disk);
        _cursor = new RecordCursor(_reader, options.Salt);
        _requests = Run().GetEnumerator();
    }

    internal RecoveredJournal? Result { get; private set; }

    /// <summary>The result of recovery; null until it is complete.</summary>
    public RecoveryReport? Report => Result?.Report;

    /// <summary>Continues until recovery is complete or must wait for the disk.</summary>
    /// <returns>True if the journal is open; false if recovery waits for a completion.</returns>
    /// <exception cref="JournalRefusedException">The journal is damaged, or the disk failed.</exception>
    public bool Step()
    {
        try
        {
            while (Result is null && AwaitedIsDone())
            {
                if (_requests.MoveNext())
                {
                    _awaited = _requests.Current.Id;
                    _disk.Submit(_requests.Current);
                }
            }
            return Result is not null;
        }
        catch (IOException e)
        {
            throw RefusalMessage.Failed("a file could not be read", e.Message);
        }
    }

    private bool AwaitedIsDone()
    {
        if (_awaited == 0)
        {
            return true;
        }
        if (!_disk.TryTakeCompletion(out var completion))
        {
            return false;
        }
        Check.That(completion.Id == _awaited);
        _awaited = 0;
        var operation = _requests.Current.Operation;
        var lacksSegment = completion.OutOfSpace && operation == DiskOperation.CreateZeroFilled
            && _survey.Opened.Count > 0;
        _repairsInPlace |= lacksSegment;
        // A segment that could not be shortened only takes space until it is trimmed.
        return completion.Error is null || lacksSegment || operation == DiskOperation.ReplaceWhole
            ? true
            : throw RefusalMessage.Failed(
                $"{_requests.Current.Operation} of {_requests.Current.Name}", completion.Error);
    }

    /// <summary>Performs the recovery. Returns each request for whose completion it must wait.</summary>
    private IEnumerable<DiskRequest> Run()
    {
        Read();
        var decision = RecoveryTable.Decide(_walk.Facts(_options.MustExist));
        if (decision > RecoveryDecision.Rewrite)
        {
            throw RefusalMessage.Of(decision, _walk);
        }
        var carry = _visitor.BuildCarry();
        Check.That(carry.Length <= _options.CarryBytesMax);
        _chain = _walk.Chain;
        _hostChain = _walk.HostChain;
        if (_markCopies == MarkCopies.Intact)
        {
            // The last process can have ended while it wrote the newest copy of the mark. That copy is then readable, but
            // not durable. The other copy is written next, so a power failure could damage both.
            yield return Request(DiskOperation.WriteAndSync, SegmentName.MarkFile, 0, default, 0);
        }
        if (decision == RecoveryDecision.Resume)
        {
            ContinueYoungest(_walk.End);
        }
        else
        {
            _repairsInPlace = IsMostlyUnused
                && _disk.IsOnMedium(_survey.Opened[^1].Name, 0, new byte[_walk.Alignment]) is not null;
            foreach (var request in _repairsInPlace ? [] : WriteFreshSegment(carry))
            {
                yield return request;
            }
            foreach (var request in _repairsInPlace ? RepairInPlace() : [])
            {
                yield return request;
            }
            // The mark contains the current segment, so that a later recovery would detect its loss.
            yield return WriteMark(_walk.LastNumber, _current.Number);
            if (IsMostlyUnused && !_repairsInPlace)
            {
                yield return ShortenOldSegment();
            }
        }
        var spare = default(SegmentPlace);
        foreach (var leftover in _survey.Unopened)
        {
            if (IsSpare(leftover) && spare.Number == 0)
            {
                spare = new SegmentPlace(leftover.Number, leftover.Length, 0, _options.AlignmentBytes);
            }
            else if (leftover.Number != _current.Number)
            {
                yield return Request(DiskOperation.Delete, leftover.Name, 0, default, 0);
            }
        }
        Result = Recovered(decision, carry, spare);
    }

    private void Read()
    {
        var markBytes = new byte[MarkSector.FileBytes];
        var hasMark = _disk.List().Contains(SegmentName.MarkFile);
        var markLength = hasMark ? _disk.Read(SegmentName.MarkFile, 0, markBytes) : 0;
        _markCopies = MarkSector.Read(markBytes.AsSpan(0, markLength), out _mark);
        _survey = new SegmentSurvey(_disk, _cursor);
        if (_survey.OtherFormat)
        {
            throw RefusalMessage.OtherFormat();
        }
        _walk = new JournalWalk(_cursor, _survey, _markCopies, _mark, _index);
        _walk.ReadAll(_visitor);
        _walk.ScanTail(new TailScan(_reader, _options.Salt));
    }

    private DiskRequest WriteMark(ulong syncedUpTo, ulong segment)
    {
        _mark = new MarkSector(_mark.Sequence + 1, syncedUpTo, segment);
        var sector = new byte[MarkSector.SectorBytes];
        _mark.WriteTo(sector);
        return Request(DiskOperation.WriteAndSync, SegmentName.MarkFile, _mark.Offset, sector, 0);
    }

    /// <summary>
    /// Whether the last segment must not stay as it is. Otherwise the crashes of a quiet node would fill its disk. It is
    /// repaired in place if the disk can tell what its medium has. On other disks that is less safe, so it is shortened.
    /// </summary>
    private bool IsMostlyUnused => _survey.Opened is [.., var youngest] && _walk.End < youngest.Length / 2;

    private DiskRequest ShortenOldSegment()
    {
        var (name, used) = (_survey.Opened[^1].Name, new byte[_walk.End]);
        return _disk.Read(name, 0, used) == used.Length
            ? Request(DiskOperation.ReplaceWhole, name, 0, used, 0)
            : throw new IOException($"{name} is truncated");
    }

    private void ContinueYoungest(long position)
    {
        var youngest = _survey.Opened[^1];
        _current = new SegmentPlace(youngest.Number, youngest.Length, position, _walk.Alignment);
        _currentRange = _walk.Ranges[^1];
        _older = [.. _walk.Ranges.SkipLast(1)];
    }

    private IEnumerable<DiskRequest> RepairInPlace()
    {
        var repair = new InPlaceRepair(_disk, _cursor, _survey, _walk, _options.Salt);
        foreach (var write in repair.Writes())
        {
            if (write.NeedsMark is { } syncedUpTo)
            {
                yield return WriteMark(syncedUpTo, _survey.Opened[^1].Number);
            }
            yield return Request(DiskOperation.WriteAndSync, write.Name, write.Offset, write.Bytes, 0);
        }
        (_chain, _hostChain) = (repair.Chain, repair.HostChain);
        ContinueYoungest(repair.End);
    }

    /// <summary>It changes nothing if the disk has no space for the segment.</summary>
    private IEnumerable<DiskRequest> WriteFreshSegment(ReadOnlyMemory<byte> carry)
    {
        if (_markCopies == MarkCopies.Absent)
        {
            yield return Request(
                DiskOperation.CreateZeroFilled, SegmentName.MarkFile, 0, default, MarkSector.FileBytes);
        }
        var buffer = new WriteBuffer(_options.Salt);
        var spare = _survey.Unopened.Find(IsSpare);
        var number = spare.Number > 0 ? spare.Number : _survey.Highest + 1;
        var (opening, copies) = Compose(buffer, number, carry.Span);
        var written = opening.Length + copies.Length;
        _current = new SegmentPlace(
            number, Math.Max(_options.SegmentBytes, written), written, _options.AlignmentBytes);
        var name = SegmentName.Of(number);
        if (spare.Number == 0 || spare.Length != _current.Length)
        {
            yield return Request(DiskOperation.CreateZeroFilled, name, 0, default, _current.Length);
        }
        if (_repairsInPlace)
        {
            yield break;
        }
        if (copies.Length > 0)
        {
            yield return Request(DiskOperation.WriteAndSync, name, opening.Length, copies, 0);
        }
        yield return Request(DiskOperation.WriteAndSync, name, 0, opening, 0); // From now on the copies are valid.
        // In the older segments, only records up to the number of the new opening are still valid.
        _older = [.. _walk.Ranges.Select(r => r with { LastNumber = Math.Min(r.LastNumber, _walk.SafeUpTo) })];
        _currentRange = new SegmentRange(number, _walk.LastNumber, buffer.HighestKey);
        buffer.MoveInto(_index);
        _chain = buffer.Chain;
        _hostChain = buffer.HostChain;
    }

    /// <summary>Creates the opening of the new segment, and copies of the records above the mark.</summary>
    private (byte[] Opening, ReadOnlyMemory<byte> Copies) Compose(
        WriteBuffer buffer, ulong number, ReadOnlySpan<byte> carry)
    {
        var mark = _walk.SafeUpTo;
        var chain = 0u;
        if (_survey.Opened.Count > 0)
        {
            var youngest = _survey.Opened[^1];
            _cursor.Open(youngest.Name, youngest.Number);
            chain = youngest.Header.Chain;
            while (_cursor.Number < mark)
            {
                Check.That(_cursor.Next() == RecordState.Intact); // The walk has already read it successfully.
                chain = _cursor.Chain;
            }
        }
        buffer.Continue(chain, chain);
        buffer.Begin(number, 0, _options.AlignmentBytes);
        buffer.AppendOpening(mark, OldestNeeded, carry);
        var opening = buffer.Finish(_walk.LastNumber).ToArray();
        buffer.Begin(number, opening.Length, _options.AlignmentBytes);
        while (mark < _walk.LastNumber && _cursor.Number < _walk.LastNumber)
        {
            Check.That(_cursor.Next() == RecordState.Intact);
            buffer.Append(_cursor.Record);
        }
        return (opening, buffer.Length > 0 ? buffer.Finish(mark) : default);
    }

    private ulong OldestNeeded => _survey.Opened.Count > 0 ? _survey.Opened[^1].Header.Key : 1;

    private bool IsSpare(SegmentFound segment) =>
        segment.Number != _current.Number && segment.Length == _options.SegmentBytes
        && (_repairsInPlace ? segment.Number > _current.Number : _walk.IsBlank(segment.Number));

    private DiskRequest Request(
        DiskOperation operation, string name, long offset, ReadOnlyMemory<byte> bytes, long length) =>
        new(++_requestId, operation, name, offset, bytes, length);

    private RecoveredJournal Recovered(RecoveryDecision decision, ReadOnlyMemory<byte> carry, in SegmentPlace spare) =>
        new()
        {
            Report = new RecoveryReport(
                decision, _walk.LastNumber, _walk.Visited,
                decision == RecoveryDecision.Rewrite ? _walk.LastNumber - _walk.SafeUpTo : 0,
                decision == RecoveryDecision.Rewrite && !_walk.TailIsBlank, _current.Number),
            Index = _index,
            Mark = _mark,
            Carry = carry.ToArray(),
            Current = _current,
            Spare = spare,
            HighestSegment = Math.Max(_survey.Highest, _current.Number),
            Chain = _chain,
            HostChain = _hostChain,
            OldestNeeded = OldestNeeded,
            OlderSegments = _older,
            CurrentRange = _currentRange,
        };
}
