using System.Buffers.Binary;
using Synod.Paxos;

namespace Synod.Storage.Format;

/// <summary>The condition of the mark file, which contains two copies of the mark.</summary>
internal enum MarkCopies
{
    /// <summary>The file is missing or too short.</summary>
    Absent,

    /// <summary>No mark was written yet, or a crash interrupted the first write.</summary>
    Blank,

    /// <summary>At least one copy is undamaged.</summary>
    Intact,

    /// <summary>
    /// Both copies are damaged. A crash cannot cause this, because each copy is written while the other one is durable.
    /// </summary>
    Damaged,
}

/// <summary>
/// The mark of the journal. It says that all records up to a number are synced, and that the opening of a segment is
/// synced. The file has two copies in separate blocks, which are written alternately. So a write never touches the
/// latest mark.
/// </summary>
internal readonly record struct MarkSector(ulong Sequence, ulong SyncedUpTo, ulong Segment)
{
    /// <summary>The distance of the copies. A failed write damages at most one block of this size.</summary>
    internal const int BlockBytes = 4096;

    internal const int Copies = 2;

    internal const int FileBytes = Copies * BlockBytes;

    /// <summary>The written part of a block.</summary>
    internal const int SectorBytes = 512;

    private const int ChecksumAt = 32;

    private const ulong Magic = 0x014B_5241_4D4A_5953; // "SYJMARK" and version 1

    /// <summary>The position of this mark in the file.</summary>
    internal long Offset => (long)(Sequence % Copies) * BlockBytes;

    internal void WriteTo(Span<byte> sector)
    {
        sector.Clear();
        BinaryPrimitives.WriteUInt64LittleEndian(sector, Magic);
        BinaryPrimitives.WriteUInt64LittleEndian(sector[8..], Sequence);
        BinaryPrimitives.WriteUInt64LittleEndian(sector[16..], SyncedUpTo);
        BinaryPrimitives.WriteUInt64LittleEndian(sector[24..], Segment);
        BinaryPrimitives.WriteUInt32LittleEndian(sector[ChecksumAt..], Crc32C.Of(sector[..ChecksumAt]));
    }

    /// <summary>Reads the latest mark from the content of the mark file.</summary>
    internal static MarkCopies Read(ReadOnlySpan<byte> file, out MarkSector latest)
    {
        latest = default;
        if (file.Length < FileBytes)
        {
            return MarkCopies.Absent;
        }
        var intact = 0;
        var damaged = 0;
        for (var copy = 0; copy < Copies; copy++)
        {
            var sector = file.Slice(copy * BlockBytes, SectorBytes);
            if (TryRead(sector, copy, out var mark))
            {
                intact++;
                latest = mark.Sequence > latest.Sequence ? mark : latest;
            }
            else if (sector.ContainsAnyExcept((byte)0))
            {
                damaged++;
            }
        }
        return intact > 0 ? MarkCopies.Intact : damaged == Copies ? MarkCopies.Damaged : MarkCopies.Blank;
    }

    private static bool TryRead(ReadOnlySpan<byte> sector, int copy, out MarkSector mark)
    {
        mark = new MarkSector(
            BinaryPrimitives.ReadUInt64LittleEndian(sector[8..]),
            BinaryPrimitives.ReadUInt64LittleEndian(sector[16..]),
            BinaryPrimitives.ReadUInt64LittleEndian(sector[24..]));
        return BinaryPrimitives.ReadUInt64LittleEndian(sector) == Magic
            && BinaryPrimitives.ReadUInt32LittleEndian(sector[ChecksumAt..]) == Crc32C.Of(sector[..ChecksumAt])
            && mark.Sequence % Copies == (ulong)copy;
    }
}
