using System.Buffers.Binary;
using Synod.Paxos;

namespace Synod.Storage.Format;

/// <summary>The result of reading a record.</summary>
internal enum RecordState
{
    /// <summary>Only zeros: nothing was written here yet.</summary>
    Blank,

    /// <summary>Not a record, or a record with a damaged header.</summary>
    Damaged,

    /// <summary>The header is intact, but the payload is damaged.</summary>
    PayloadDamaged,

    /// <summary>An undamaged record.</summary>
    Intact,

    /// <summary>An intact header of an unknown format.</summary>
    OtherFormat,
}

/// <summary>
/// The format of a journal record, little-endian: header (64), payload, checksum (4), zeros to the next multiple of 8.
/// <code>
///  0 "SYJ" and format version   4 length        8 segment          16 number       24 configuration   32 key
/// 40 synced up to              48 group        52 kind 53 stream   54 flags        56 chain           60 header crc
/// </code>
/// The header has its own checksum. So the record of a damaged payload can still be identified, and a search after a
/// damaged place cannot mistake a payload for a header. The checksum of the record covers header and payload. Both
/// checksums start from a salt, the checksum of the directory's identity. So records of another data directory, and
/// values that a client made to look like a record, are not accepted.
/// </summary>
internal static class RecordFormat
{
    internal const int HeaderBytes = 64;
    internal const int TrailerBytes = 4;
    internal const byte Version = 1;

    private const uint MagicBytes = 'S' | ('Y' << 8) | ('J' << 16);
    private const int HeaderChecksumAt = 60;

    /// <summary>The size of a record with a payload of this length.</summary>
    internal static int SizeOf(int payloadBytes) => checked((HeaderBytes + payloadBytes + TrailerBytes + 7) & ~7);

    /// <summary>
    /// Writes the fields that do not depend on the position of the record. <see cref="Seal"/> writes the others.
    /// </summary>
    internal static void Prepare(Span<byte> record, in RecordHeader header)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(record, MagicBytes | ((uint)Version << 24));
        SetLength(record, header.Length);
        BinaryPrimitives.WriteUInt64LittleEndian(record[16..], header.Number);
        BinaryPrimitives.WriteUInt64LittleEndian(record[24..], header.Configuration);
        BinaryPrimitives.WriteUInt64LittleEndian(record[32..], header.Key);
        BinaryPrimitives.WriteUInt32LittleEndian(record[48..], header.Group);
        record[52] = (byte)header.Kind;
        record[53] = header.Stream;
    }

    /// <summary>Changes the payload length of a prepared record, and clears the bytes after the payload.</summary>
    internal static void SetLength(Span<byte> record, int length)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(record[4..], (uint)length);
        record[(HeaderBytes + length)..SizeOf(length)].Clear();
    }

    internal static int LengthOf(ReadOnlySpan<byte> record) =>
        (int)BinaryPrimitives.ReadUInt32LittleEndian(record[4..]);

    internal static ulong NumberOf(ReadOnlySpan<byte> record) => BinaryPrimitives.ReadUInt64LittleEndian(record[16..]);

    internal static ulong KeyOf(ReadOnlySpan<byte> record) => BinaryPrimitives.ReadUInt64LittleEndian(record[32..]);

    internal static uint GroupOf(ReadOnlySpan<byte> record) => BinaryPrimitives.ReadUInt32LittleEndian(record[48..]);

    internal static RecordKind KindOf(ReadOnlySpan<byte> record) => (RecordKind)record[52];

    /// <summary>Completes a prepared record with its position in the journal and its checksums.</summary>
    /// <returns>The checksum of the record. The next record repeats it as its chain.</returns>
    internal static uint Seal(
        Span<byte> record, uint salt, ulong segment, ulong syncedUpTo, uint chain, RecordFlags flags)
    {
        var length = LengthOf(record);
        BinaryPrimitives.WriteUInt64LittleEndian(record[8..], segment);
        BinaryPrimitives.WriteUInt64LittleEndian(record[40..], syncedUpTo);
        BinaryPrimitives.WriteUInt16LittleEndian(record[54..], (ushort)flags);
        BinaryPrimitives.WriteUInt32LittleEndian(record[56..], chain);
        var headerChecksum = Crc32C.Of(record[..HeaderChecksumAt], salt);
        BinaryPrimitives.WriteUInt32LittleEndian(record[HeaderChecksumAt..], headerChecksum);
        var checksum = Crc32C.Of(record.Slice(HeaderBytes, length), headerChecksum);
        BinaryPrimitives.WriteUInt32LittleEndian(record[(HeaderBytes + length)..], checksum);
        return checksum;
    }

    /// <summary>Reads a header. <see cref="RecordState.Intact"/> refers to the header only.</summary>
    internal static RecordState ReadHeader(ReadOnlySpan<byte> bytes, uint salt, out RecordHeader header)
    {
        header = default;
        var magic = BinaryPrimitives.ReadUInt32LittleEndian(bytes);
        if ((magic & 0xFFFFFF) != MagicBytes)
        {
            return bytes[..HeaderBytes].ContainsAnyExcept((byte)0) ? RecordState.Damaged : RecordState.Blank;
        }
        var checksum = BinaryPrimitives.ReadUInt32LittleEndian(bytes[HeaderChecksumAt..]);
        if (Crc32C.Of(bytes[..HeaderChecksumAt], salt) != checksum)
        {
            return RecordState.Damaged;
        }
        if (magic >> 24 != Version)
        {
            return RecordState.OtherFormat;
        }
        var length = BinaryPrimitives.ReadUInt32LittleEndian(bytes[4..]);
        if (length > int.MaxValue - 2 * HeaderBytes)
        {
            return RecordState.Damaged;
        }
        header = new RecordHeader(
            (int)length,
            BinaryPrimitives.ReadUInt64LittleEndian(bytes[8..]),
            NumberOf(bytes),
            BinaryPrimitives.ReadUInt64LittleEndian(bytes[24..]),
            KeyOf(bytes),
            BinaryPrimitives.ReadUInt64LittleEndian(bytes[40..]),
            GroupOf(bytes),
            (RecordKind)bytes[52],
            bytes[53],
            (RecordFlags)BinaryPrimitives.ReadUInt16LittleEndian(bytes[54..]),
            BinaryPrimitives.ReadUInt32LittleEndian(bytes[56..]));
        return RecordState.Intact;
    }

    /// <summary>Verifies the payload of a record whose header is intact.</summary>
    internal static bool PayloadIsIntact(ReadOnlySpan<byte> record, int length, out uint checksum)
    {
        var headerChecksum = BinaryPrimitives.ReadUInt32LittleEndian(record[HeaderChecksumAt..]);
        checksum = BinaryPrimitives.ReadUInt32LittleEndian(record[(HeaderBytes + length)..]);
        return Crc32C.Of(record.Slice(HeaderBytes, length), headerChecksum) == checksum;
    }
}
