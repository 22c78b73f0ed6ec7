using System.Buffers.Binary;
using Synod.Paxos;

namespace Synod.Storage.Snapshots;

/// <summary>
/// The format of the chunks of a snapshot: length (4), kind (1), version (1), zeros (2), checksum (4), payload. Each
/// checksum starts from the previous one. So a missing, duplicate or foreign chunk is detected like a wrong bit.
/// </summary>
internal static class SnapshotChunk
{
    /// <summary>The number of bytes before the payload.</summary>
    public const int HeaderBytes = 12;

    /// <summary>The longest payload. The longest possible value fits into it.</summary>
    public const int PayloadBytesMax = 16 << 20;

    /// <summary>The start value of the first checksum.</summary>
    public const uint FirstChain = 0x5359534E;

    private const int ChecksumAt = 8;

    /// <summary>Creates a chunk.</summary>
    /// <param name="kind">The kind of its content; opaque here.</param>
    /// <param name="version">The version of the kind's format.</param>
    /// <param name="payload">The content.</param>
    /// <param name="chain">The checksum of the previous chunk. It is replaced by the checksum of this one.</param>
    public static byte[] Seal(byte kind, byte version, ReadOnlySpan<byte> payload, ref uint chain)
    {
        Check.That(payload.Length <= PayloadBytesMax);
        var chunk = GC.AllocateUninitializedArray<byte>(HeaderBytes + payload.Length);
        chunk.AsSpan(0, HeaderBytes).Clear();
        BinaryPrimitives.WriteUInt32LittleEndian(chunk, (uint)payload.Length);
        chunk[4] = kind;
        chunk[5] = version;
        payload.CopyTo(chunk.AsSpan(HeaderBytes));
        chain = ChecksumOf(chunk, payload.Length, chain);
        BinaryPrimitives.WriteUInt32LittleEndian(chunk.AsSpan(ChecksumAt), chain);
        return chunk;
    }

    /// <summary>Reads the size of a chunk from its header.</summary>
    /// <param name="bytes">At least <see cref="HeaderBytes"/> bytes.</param>
    /// <returns>The size with the header, or 0 if the header is invalid.</returns>
    public static int LengthOf(ReadOnlySpan<byte> bytes)
    {
        var length = BinaryPrimitives.ReadUInt32LittleEndian(bytes);
        return length <= PayloadBytesMax ? HeaderBytes + (int)length : 0;
    }

    /// <summary>Verifies a complete chunk that follows the one with the checksum <paramref name="chain"/>.</summary>
    public static bool IsIntact(ReadOnlySpan<byte> chunk, ref uint chain)
    {
        var checksum = ChecksumOf(chunk, chunk.Length - HeaderBytes, chain);
        if (BinaryPrimitives.ReadUInt32LittleEndian(chunk[ChecksumAt..]) != checksum)
        {
            return false;
        }
        chain = checksum;
        return true;
    }

    /// <summary>
    /// Starts to verify a chunk in parts. Returns the checksum of the header, which is the start value for the checksum
    /// of the payload.
    /// </summary>
    internal static uint BeginSum(ReadOnlySpan<byte> header, uint chain, out uint expected)
    {
        expected = BinaryPrimitives.ReadUInt32LittleEndian(header[ChecksumAt..]);
        return Crc32C.Of(header[..ChecksumAt], chain);
    }

    private static uint ChecksumOf(ReadOnlySpan<byte> chunk, int payloadBytes, uint chain) =>
        Crc32C.Of(chunk.Slice(HeaderBytes, payloadBytes), Crc32C.Of(chunk[..ChecksumAt], chain));
}
