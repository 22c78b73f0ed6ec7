using System.Buffers.Binary;
using Synod.Paxos;

namespace Synod.Storage.Durable;

/// <summary>The result of reading a state file.</summary>
internal enum StateVerdict
{
    /// <summary>A complete, undamaged record.</summary>
    Intact,

    /// <summary>The file is shorter than a header, or shorter than its header says.</summary>
    Truncated,

    /// <summary>The checksum does not match, or the file is longer than its header says.</summary>
    Damaged,

    /// <summary>A later version of Synod wrote the file.</summary>
    OtherFormat,
}

/// <summary>
/// The file format of a saved state: format (8 bytes), serial (8), length (8), CRC-32C of all other bytes (4), zeros
/// (4), state. Numbers are little-endian.
/// </summary>
internal static class StateRecord
{
    /// <summary>The number of bytes before the state.</summary>
    public const int HeaderBytes = 32;

    /// <summary>The longest state of an <see cref="AlternatingStore"/> in bytes.</summary>
    public const int StateBytesMax = 1 << 20;

    private const int SerialAt = 8;
    private const int LengthAt = 16;
    private const int ChecksumAt = 24;

    // The last byte is the version.
    private static ReadOnlySpan<byte> Format => "SynodSt\u0001"u8;

    /// <summary>Encodes a record.</summary>
    /// <param name="serial">The number of the save, from 1.</param>
    /// <param name="state">The state.</param>
    public static byte[] Write(ulong serial, ReadOnlySpan<byte> state)
    {
        var record = new byte[HeaderBytes + state.Length];
        Format.CopyTo(record);
        BinaryPrimitives.WriteUInt64LittleEndian(record.AsSpan(SerialAt), serial);
        BinaryPrimitives.WriteUInt64LittleEndian(record.AsSpan(LengthAt), (ulong)state.Length);
        state.CopyTo(record.AsSpan(HeaderBytes));
        BinaryPrimitives.WriteUInt32LittleEndian(record.AsSpan(ChecksumAt), Crc32C.Of(record));
        return record;
    }

    /// <summary>Cuts off the bytes after the first record, as far as its header tells its length.</summary>
    public static ReadOnlyMemory<byte> First(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Length < HeaderBytes)
        {
            return bytes;
        }
        var length = BinaryPrimitives.ReadUInt64LittleEndian(bytes.Span[LengthAt..]);
        return bytes[..(HeaderBytes + (int)Math.Min(length, (ulong)(bytes.Length - HeaderBytes)))];
    }

    /// <summary>Decodes a record. Never throws.</summary>
    /// <param name="file">The complete content of the file.</param>
    /// <param name="serial">The serial, if the record is intact.</param>
    /// <param name="state">The state, if the record is intact; a slice of <paramref name="file"/>.</param>
    public static StateVerdict Read(ReadOnlyMemory<byte> file, out ulong serial, out ReadOnlyMemory<byte> state)
    {
        (serial, state) = (0, default);
        var bytes = file.Span;
        if (bytes.Length < HeaderBytes)
        {
            return StateVerdict.Truncated;
        }
        if (!bytes.StartsWith(Format))
        {
            return bytes.StartsWith(Format[..^1]) && bytes[SerialAt - 1] > Format[^1]
                ? StateVerdict.OtherFormat
                : StateVerdict.Damaged;
        }
        var length = BinaryPrimitives.ReadUInt64LittleEndian(bytes[LengthAt..]);
        if (length > (ulong)(bytes.Length - HeaderBytes))
        {
            return StateVerdict.Truncated;
        }
        Span<byte> header = stackalloc byte[HeaderBytes];
        bytes[..HeaderBytes].CopyTo(header);
        header[ChecksumAt..(ChecksumAt + 4)].Clear();
        var checksum = Crc32C.Of(bytes[HeaderBytes..], Crc32C.Of(header));
        if (length < (ulong)(bytes.Length - HeaderBytes)
            || checksum != BinaryPrimitives.ReadUInt32LittleEndian(bytes[ChecksumAt..]))
        {
            return StateVerdict.Damaged;
        }
        serial = BinaryPrimitives.ReadUInt64LittleEndian(bytes[SerialAt..]);
        state = file[HeaderBytes..];
        return StateVerdict.Intact;
    }
}
