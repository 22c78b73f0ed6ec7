using Synod.Storage.Disks;
using Synod.Storage.Format;

namespace Synod.Storage.Recovery;

/// <summary>One segment file and its opening.</summary>
internal readonly record struct SegmentFound(
    ulong Number, string Name, long Length, RecordState Opening, RecordHeader Header);

/// <summary>Lists all segment files of a directory in order, and reads their openings.</summary>
internal sealed class SegmentSurvey
{
    internal SegmentSurvey(IDisk disk, RecordCursor cursor)
    {
        foreach (var name in disk.List())
        {
            if (SegmentName.TryParse(name, out var number))
            {
                var state = cursor.Open(name, number);
                var header = state == RecordState.Intact ? cursor.Header : default;
                var found = new SegmentFound(number, name, disk.LengthOf(name), state, header);
                (state == RecordState.Intact ? Opened : Unopened).Add(found);
                Highest = Math.Max(Highest, number);
                OtherFormat |= state == RecordState.OtherFormat;
            }
        }
    }

    /// <summary>Segments with a readable opening.</summary>
    internal List<SegmentFound> Opened { get; } = [];

    /// <summary>
    /// Blank segments, segments whose first write was interrupted, and segments with a damaged opening.
    /// </summary>
    internal List<SegmentFound> Unopened { get; } = [];

    /// <summary>The highest segment number.</summary>
    internal ulong Highest { get; }

    /// <summary>Whether a segment has an unknown format.</summary>
    internal bool OtherFormat { get; }
}
