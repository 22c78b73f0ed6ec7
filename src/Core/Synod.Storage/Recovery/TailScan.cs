using Synod.Storage.Format;

namespace Synod.Storage.Recovery;

/// <summary>The content after the last readable record.</summary>
/// <param name="IsBlank">There are only zeros.</param>
/// <param name="SyncedUpTo">The highest mark in any intact header.</param>
internal readonly record struct TailFound(bool IsBlank, ulong SyncedUpTo)
{
    internal TailFound And(in TailFound other) =>
        new(IsBlank && other.IsBlank, Math.Max(SyncedUpTo, other.SyncedUpTo));
}

/// <summary>
/// Searches for headers of later records after a damaged position. Their mark shows whether the damaged record was
/// synced.
/// </summary>
internal sealed class TailScan(SegmentReader reader, uint salt)
{
    private const int BlockBytes = 64 << 10;

    /// <summary>Scans a file from a position to its end.</summary>
    internal TailFound Scan(string name, ulong segment, long from)
    {
        reader.Open(name);
        var found = new TailFound(true, 0);
        for (var at = from; at < reader.Length; at += BlockBytes)
        {
            // Headers start at multiples of 8. The last ones of a block extend into the next block.
            var block = reader.At(at, BlockBytes + RecordFormat.HeaderBytes - 8);
            found = found.And(ScanBlock(block, segment));
        }
        return found;
    }

    private TailFound ScanBlock(ReadOnlySpan<byte> block, ulong segment)
    {
        var syncedUpTo = 0UL;
        var at = block.IndexOfAnyExcept((byte)0);
        var isBlank = at < 0;
        for (at &= ~7; at >= 0 && at + RecordFormat.HeaderBytes <= block.Length; at += 8)
        {
            if (RecordFormat.ReadHeader(block[at..], salt, out var header) == RecordState.Intact
                && header.Segment == segment)
            {
                syncedUpTo = Math.Max(syncedUpTo, MarkOf(header));
            }
        }
        return new TailFound(isBlank, syncedUpTo);
    }

    /// <summary>
    /// The mark of a header. A damaged opening proves only that the records before its segment were synced. The records
    /// that recovery copied into the segment are valid only with an intact opening (see <see cref="JournalOpening"/>).
    /// </summary>
    private static ulong MarkOf(in RecordHeader header) => header.Kind switch
    {
        RecordKind.Opening => header.Number,
        RecordKind.Host when header.SyncedUpTo < header.Number => header.SyncedUpTo,
        _ => 0,
    };
}
