using System.Globalization;
using Synod.Storage.Format;
using Synod.Storage.Journals;

namespace Synod.Storage.Recovery;

/// <summary>Reads all readable records, passes them to the host, and collects the facts for the decision.</summary>
internal sealed class JournalWalk(
    RecordCursor cursor, SegmentSurvey survey, MarkCopies markCopies, in MarkSector mark, PositionIndex index)
{
    private readonly MarkSector _mark = mark;
    private readonly List<ulong> _blank = [];
    private readonly List<SegmentRange> _ranges = [];
    private TailFound _tail = new(true, 0);
    private string _place = "";

    /// <summary>The number of the last readable record.</summary>
    internal ulong LastNumber { get; private set; }

    /// <summary>The highest mark in any file. All records up to this number were synced.</summary>
    internal ulong SyncedUpTo { get; private set; } = mark.SyncedUpTo;

    /// <summary>
    /// The number of the last record that need not be written again. Usually this is the mark. If the opening of the
    /// newest segment may not have been synced, all records of that segment are written again to a new segment.
    /// </summary>
    internal ulong SafeUpTo => survey.Opened.Count == 0 || OpeningIsSynced
        ? SyncedUpTo
        : Math.Min(SyncedUpTo, survey.Opened[^1].Header.Number);

    /// <summary>The checksum of the last record of any kind.</summary>
    internal uint Chain { get; private set; }

    /// <summary>The checksum of the last host record.</summary>
    internal uint HostChain { get; private set; }

    /// <summary>The position after the last record of the newest segment.</summary>
    internal long End { get; private set; }

    /// <summary>The alignment of the newest segment.</summary>
    internal int Alignment { get; private set; } = 1;

    /// <summary>Whether no segment is missing between the oldest needed record and the last one.</summary>
    internal bool Continuous { get; private set; } = true;

    /// <summary>The content of each segment, oldest first.</summary>
    internal IReadOnlyList<SegmentRange> Ranges => _ranges;

    /// <summary>The number of records that the host has visited.</summary>
    internal ulong Visited { get; private set; }

    /// <summary>Whether nothing was written to this segment yet. Such segments follow all used ones.</summary>
    internal bool IsBlank(ulong segment) => _blank.Contains(segment);

    internal bool TailIsBlank => _tail.IsBlank;

    /// <summary>
    /// Whether the mark contains the newest segment, so that its opening was synced. Otherwise the opening may have
    /// been read from a cache, and the next power failure could remove the whole segment.
    /// </summary>
    internal bool OpeningIsSynced => survey.Opened.Count == 0 || _mark.Segment >= survey.Opened[^1].Number;

    internal RecoveryFacts Facts(bool mustExist) => new(
        mustExist, markCopies, survey.Opened.Count > 0, Continuous,
        LastNumber < SyncedUpTo ? MarkDistance.Short
            : LastNumber == SyncedUpTo && OpeningIsSynced ? MarkDistance.Exact
            : MarkDistance.Beyond,
        TailIsBlank);

    /// <summary>The position where reading ended, as text for the operator.</summary>
    internal string Place => _place;

    internal void ReadAll(IRecordVisitor visitor)
    {
        var opened = survey.Opened;
        if (opened.Count == 0)
        {
            return;
        }
        var youngest = opened[^1];
        cursor.Open(youngest.Name, youngest.Number);
        visitor.VisitCarry(cursor.Payload);
        var first = FirstNeeded(opened, youngest.Header.Key);
        LastNumber = opened[first].Header.Number;
        HostChain = opened[first].Header.Chain;
        if (_mark.Segment > youngest.Number)
        {
            Continuous = false;
            _place = string.Create(
                CultureInfo.InvariantCulture,
                $"segment {_mark.Segment} (file {SegmentName.Of(_mark.Segment)}) was the last one in use and is "
                + $"missing or damaged");
        }
        if (LastNumber >= youngest.Header.Key)
        {
            ReportMissingOldest(opened[first], youngest.Header.Key);
            return;
        }
        for (var i = first; i < opened.Count; i++)
        {
            ReadSegment(opened[i], i + 1 < opened.Count ? opened[i + 1].Header.Number : ulong.MaxValue, visitor);
        }
    }

    /// <summary>Scans all bytes after the last readable record.</summary>
    internal void ScanTail(TailScan scan)
    {
        var youngest = survey.Opened.Count > 0 ? survey.Opened[^1].Number : 0;
        if (youngest > 0)
        {
            _tail = scan.Scan(survey.Opened[^1].Name, youngest, End);
        }
        foreach (var segment in survey.Unopened)
        {
            if (segment.Number > youngest)
            {
                var found = scan.Scan(segment.Name, segment.Number, 0);
                _tail = _tail.And(found);
                if (found.IsBlank)
                {
                    _blank.Add(segment.Number);
                }
            }
        }
        SyncedUpTo = Math.Max(SyncedUpTo, _tail.SyncedUpTo);
    }

    /// <summary>
    /// Skips segments whose records are all older than the oldest needed one. They were about to be deleted, so damage
    /// to them does not matter.
    /// </summary>
    private int FirstNeeded(List<SegmentFound> opened, ulong oldestNeeded)
    {
        var first = 0;
        for (; first + 1 < opened.Count && opened[first + 1].Header.Number < oldestNeeded; first++)
        {
            _ranges.Add(new SegmentRange(opened[first].Number, opened[first + 1].Header.Number, 0));
        }
        return first;
    }

    private void ReadSegment(in SegmentFound segment, ulong upTo, IRecordVisitor visitor)
    {
        cursor.Open(segment.Name, segment.Number);
        if (segment.Header.Number != LastNumber || segment.Header.Chain != HostChain)
        {
            ReportGap(segment);
            return;
        }
        Mark(Math.Max(segment.Header.Number, segment.Header.SyncedUpTo));
        var state = RecordState.Intact;
        var highestKey = 0UL;
        while (cursor.Number < upTo && (state = cursor.Next()) == RecordState.Intact)
        {
            var header = cursor.Header;
            Mark(header.SyncedUpTo);
            LastNumber = header.Number;
            HostChain = cursor.Chain;
            if (header.Key != 0)
            {
                highestKey = Math.Max(highestKey, header.Key);
                index.Set(header.Group, header.Key, segment.Number, cursor.Start);
            }
            Visited++;
            visitor.Visit(
                new JournalRecord(header.Number, header.Group, header.Stream, header.Configuration, header.Key),
                cursor.Payload);
        }
        _ranges.Add(new SegmentRange(segment.Number, LastNumber, highestKey));
        Chain = cursor.Chain;
        End = cursor.Position;
        Alignment = cursor.Alignment;
        DescribeEnd(segment, state);
    }

    private void Mark(ulong syncedUpTo) => SyncedUpTo = Math.Max(SyncedUpTo, syncedUpTo);

    private void ReportGap(in SegmentFound segment)
    {
        if (Continuous)
        {
            Continuous = false;
            SyncedUpTo = Math.Max(SyncedUpTo, segment.Header.Number);
            _place = string.Create(
                CultureInfo.InvariantCulture,
                $"{_place}{(_place.Length > 0 ? "; " : "")}segment {segment.Number} continues after record "
                + $"{segment.Header.Number}");
        }
    }

    /// <summary>The host does not visit records after the gap, because it could not interpret them.</summary>
    private void ReportMissingOldest(in SegmentFound found, ulong oldestNeeded)
    {
        Continuous = false;
        Mark(found.Header.Number);
        LastNumber = oldestNeeded - 1;
        _place = string.Create(
            CultureInfo.InvariantCulture,
            $"the oldest one is segment {found.Number} (file {found.Name}), which continues after record "
            + $"{found.Header.Number}");
    }

    private void DescribeEnd(in SegmentFound segment, RecordState state)
    {
        if (Continuous)
        {
            var damaged = cursor.Header;
            var what = state == RecordState.PayloadDamaged
                ? string.Create(
                    CultureInfo.InvariantCulture,
                    $" (its header names record {damaged.Number}, group {damaged.Group}, stream {damaged.Stream}, "
                    + $"key {damaged.Key})")
                : "";
            _place = string.Create(
                CultureInfo.InvariantCulture,
                $"segment {segment.Number} (file {segment.Name}) is readable up to offset {cursor.Position}, "
                + $"record {LastNumber}{what}");
        }
    }
}
