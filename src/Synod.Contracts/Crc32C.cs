using System.Buffers.Binary;
using System.Numerics;

namespace Synod.Contracts;

/// <summary>
/// CRC-32C (Castagnoli), the checksum of frames, journal records and snapshots. Processors have an instruction for it.
/// </summary>
public static class Crc32C
{
    /// <summary>The checksum of <paramref name="bytes"/>.</summary>
    /// <param name="bytes">The bytes to sum.</param>
    /// <param name="before">
    /// The checksum of the bytes before these, for a checksum in parts: <c>Of(b, Of(a))</c> is the checksum of a
    /// followed by b.
    /// </param>
    public static uint Of(ReadOnlySpan<byte> bytes, uint before = 0)
    {
        var state = ~before;
        while (bytes.Length >= sizeof(ulong))
        {
            state = BitOperations.Crc32C(state, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
            bytes = bytes[sizeof(ulong)..];
        }
        foreach (var one in bytes)
        {
            state = BitOperations.Crc32C(state, one);
        }
        return ~state;
    }
}
