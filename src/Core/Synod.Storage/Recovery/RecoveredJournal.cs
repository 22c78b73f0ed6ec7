using Synod.Storage.Format;
using Synod.Storage.Journals;

namespace Synod.Storage.Recovery;

/// <summary>The result of recovery, for the log.</summary>
/// <param name="Decision">The decision of <see cref="RecoveryTable"/>.</param>
/// <param name="LastNumber">The number of the last record.</param>
/// <param name="RecordsVisited">The number of records that the host has visited.</param>
/// <param name="RecordsRewritten">The number of records above the mark, which were written and synced again.</param>
/// <param name="TailWasCut">Whether an interrupted write was discarded. It was never reported as persisted.</param>
/// <param name="Segment">The segment of the next record.</param>
internal sealed record RecoveryReport(
    RecoveryDecision Decision, ulong LastNumber, ulong RecordsVisited, ulong RecordsRewritten, bool TailWasCut,
    ulong Segment);

/// <summary>The state with which the journal continues after recovery.</summary>
internal sealed record RecoveredJournal
{
    internal required RecoveryReport Report { get; init; }

    internal required PositionIndex Index { get; init; }

    internal required MarkSector Mark { get; init; }

    internal required ReadOnlyMemory<byte> Carry { get; init; }

    internal required SegmentPlace Current { get; init; }

    /// <summary>A blank segment for later use; its number is 0 if there is none.</summary>
    internal required SegmentPlace Spare { get; init; }

    internal required ulong HighestSegment { get; init; }

    internal required uint Chain { get; init; }

    internal required uint HostChain { get; init; }

    /// <summary>The segments before the current one, oldest first. Some may not be needed any more.</summary>
    internal required IReadOnlyList<SegmentRange> OlderSegments { get; init; }

    /// <summary>The content of the current segment.</summary>
    internal required SegmentRange CurrentRange { get; init; }

    /// <summary>The number of the oldest needed record.</summary>
    internal required ulong OldestNeeded { get; init; }
}

/// <summary>A segment and the position of the next write in it.</summary>
internal readonly record struct SegmentPlace(ulong Number, long Length, long Position, int Alignment)
{
    internal long Room => Length - Position;
}
