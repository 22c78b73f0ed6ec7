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
    /// Visits the records that are on the medium now, and each later one at its sync. A record can be visited twice.
    /// </summary>
    public static void Follow(
        SimulatedMedium medium, DataIdentity identity, Action<RecordHeader, ReadOnlyMemory<byte>> visit)
    {
        var salt = new JournalOptions { Identity = identity }.Salt;
        medium.Synced = Read;
        foreach (var name in medium.Names)
        {
            Read(name, 0, medium.Durable(name).Length);
        }

        void Read(string name, long offset, long length)
        {
            if (SegmentName.TryParse(name, out _))
            {
                VisitAll(medium.Durable(name).ToArray(offset, length), salt, visit);
            }
        }
    }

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
