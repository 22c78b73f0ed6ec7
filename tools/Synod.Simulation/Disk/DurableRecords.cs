using Synod.Contracts;
using Synod.Storage.Format;
using Synod.Storage.Journals;

namespace Synod.Simulation.Disk;

/// <summary>
/// Reads the journal records that are on a medium, past its cache. It asks neither the node nor its journal, so a
/// wrong report of a sync does not mislead it.
/// </summary>
internal static class DurableRecords
{
    /// <summary>
    /// Visits the valid records that are on the medium now, and each later one at its sync. A record can be visited
    /// twice.
    /// </summary>
    public static void Follow(
        SimulatedMedium medium, DataIdentity identity, Action<RecordHeader, ReadOnlyMemory<byte>> visit)
    {
        var salt = new JournalOptions { Identity = identity }.Salt;
        medium.Synced = (name, offset, length) => Read(name, offset, length, visit);
        var present = new List<(RecordHeader Header, ReadOnlyMemory<byte> Payload)>();
        foreach (var name in medium.Names)
        {
            Read(name, 0, medium.Durable(name).Length, (header, payload) => present.Add((header, payload)));
        }
        var openings = present.FindAll(static record => record.Header.Kind == RecordKind.Opening);
        foreach (var (header, payload) in present)
        {
            if (!openings.Exists(opening => Discards(opening.Header, header)))
            {
                visit(header, payload);
            }
        }

        void Read(string name, long offset, long length, Action<RecordHeader, ReadOnlyMemory<byte>> take)
        {
            if (SegmentName.TryParse(name, out _))
            {
                VisitAll(medium.Durable(name).ToArray(offset, length), salt, take);
            }
        }
    }

    /// <summary>
    /// The records behind a torn write can stay in the cache when the process is killed, and reach the medium later.
    /// By then the next process has given their numbers to other records.
    /// </summary>
    private static bool Discards(RecordHeader opening, RecordHeader record) =>
        record.Segment < opening.Segment && record.Number > opening.Number;

    private static void VisitAll(
        ReadOnlyMemory<byte> bytes, uint salt, Action<RecordHeader, ReadOnlyMemory<byte>> visit)
    {
        const int RecordAlignment = 8;
        // Zeros pad each write, and fill the unused part of a segment.
        while (bytes.Span.IndexOfAnyExcept((byte)0) is var zeros and >= 0)
        {
            bytes = bytes[(zeros / RecordAlignment * RecordAlignment)..];
            if (bytes.Length < RecordFormat.HeaderBytes)
            {
                return;
            }
            if (RecordFormat.ReadHeader(bytes.Span, salt, out var header) == RecordState.Intact
                && RecordFormat.SizeOf(header.Length) <= bytes.Length
                && RecordFormat.PayloadIsIntact(bytes.Span, header.Length, out _))
            {
                visit(header, bytes.Slice(RecordFormat.HeaderBytes, header.Length));
                bytes = bytes[RecordFormat.SizeOf(header.Length)..];
            }
            else
            {
                bytes = bytes[RecordAlignment..];
            }
        }
    }
}
