using Synod.Paxos;
using Synod.Storage.Disks;
using Synod.Storage.Format;

namespace Synod.Storage.Recovery;

/// <summary>Bytes that recovery must write and sync before it continues.</summary>
internal readonly record struct RepairWrite(string Name, long Offset, ReadOnlyMemory<byte> Bytes)
{
    /// <summary>The mark must reach this record before the write; null if no acknowledged record is at risk.</summary>
    public ulong? NeedsMark { get; init; }
}

/// <summary>
/// Repairs the end of a journal within its files, which needs no space. It makes all readable records durable, and
/// fills everything after them with zeros.
/// </summary>
/// <remarks>
/// A crash can damage the sectors that are being written. So records are written again only if their write is
/// incomplete or is not on the medium. Such a write was never acknowledged. If the disk cannot tell, the mark
/// covers the records first. The next recovery then refuses damage to them, and does not discard them as a torn write.
/// </remarks>
internal sealed class InPlaceRepair(IDisk disk, RecordCursor cursor, SegmentSurvey survey, JournalWalk walk, uint salt)
{
    private const int ZerosBytesMax = 1 << 20;

    private readonly SegmentFound _youngest = survey.Opened[^1];

    /// <summary>The checksum of the last record of any kind. It changes if an incomplete write is closed.</summary>
    internal uint Chain { get; private set; } = walk.Chain;

    /// <summary>The checksum of the last host record.</summary>
    internal uint HostChain { get; private set; } = walk.HostChain;

    /// <summary>The position of the next write.</summary>
    internal long End { get; } = (walk.End + walk.Alignment - 1) / walk.Alignment * walk.Alignment;

    /// <summary>The writes in order. Each must be durable before the caller takes the next one.</summary>
    internal IEnumerable<RepairWrite> Writes() => SecureRecords()
        .Concat(Erase(_youngest, End))
        .Concat(survey.Unopened.Where(later => later.Number > _youngest.Number).SelectMany(later => Erase(later, 0)));

    private IEnumerable<RepairWrite> SecureRecords()
    {
        yield return new RepairWrite(_youngest.Name, 0, default); // Syncs what a killed process left in the cache.
        cursor.Open(_youngest.Name, _youngest.Number);
        for (var start = 0L; ; Check.That(cursor.Next() == RecordState.Intact))
        {
            var endsWrite = (cursor.Header.Flags & RecordFlags.EndsWrite) != 0;
            var isSynced = cursor.Number <= walk.SafeUpTo && walk.OpeningIsSynced;
            if (endsWrite && !isSynced && Read(start, cursor.Position) is var bytes
                && disk.IsOnMedium(_youngest.Name, start, bytes) is not true and var isOnMedium)
            {
                yield return new RepairWrite(_youngest.Name, start, bytes)
                {
                    NeedsMark = isOnMedium is null ? Math.Max(cursor.Number, walk.SyncedUpTo) : null,
                };
            }
            start = endsWrite ? cursor.Position : start;
            if (cursor.Number == walk.LastNumber)
            {
                if (!endsWrite)
                {
                    yield return CloseWrite(start);
                }
                yield break;
            }
        }
    }

    /// <summary>Ends an incomplete write with the current record, so that the next one is aligned.</summary>
    private RepairWrite CloseWrite(long start)
    {
        var bytes = Read(start, End);
        var header = cursor.Header;
        var record = bytes.AsSpan((int)(cursor.Start - start));
        record[RecordFormat.SizeOf(header.Length)..].Clear();
        Chain = RecordFormat.Seal(
            record, salt, header.Segment, header.SyncedUpTo, header.Chain, RecordFlags.EndsWrite);
        HostChain = header.Kind == RecordKind.Opening ? HostChain : Chain;
        return new RepairWrite(_youngest.Name, start, bytes);
    }

    private byte[] Read(long start, long end)
    {
        var bytes = new byte[end - start];
        return disk.Read(_youngest.Name, start, bytes) == bytes.Length
            ? bytes
            : throw new IOException($"{_youngest.Name} is truncated");
    }

    private IEnumerable<RepairWrite> Erase(SegmentFound segment, long from)
    {
        var block = new byte[Math.Min(ZerosBytesMax, segment.Length)];
        for (var at = from; at < segment.Length; at += block.Length)
        {
            var count = disk.Read(segment.Name, at, block);
            if (block.AsSpan(0, count).ContainsAnyExcept((byte)0))
            {
                yield return new RepairWrite(segment.Name, at, new byte[count]);
            }
        }
    }
}
