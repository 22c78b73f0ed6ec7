using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Synod.Contracts;

/// <summary>
/// CRC-32C (Castagnoli), the checksum of frames, journal records and snapshots. Processors have an instruction for it.
/// </summary>
public static class Crc32C
{
    private const int PartWords = 12;
    private const int BlockBytes = 3 * PartWords * sizeof(ulong);

    /// <summary>For each of the four bytes of a state and each of its values: the state after a part of zeros.</summary>
    private static readonly uint[] s_afterZeros = ComputeAfterZeros();

    /// <summary>The checksum of <paramref name="bytes"/>.</summary>
    /// <param name="bytes">The bytes to sum.</param>
    /// <param name="before">
    /// The checksum of the bytes before these, for a checksum in parts: <c>Of(b, Of(a))</c> is the checksum of a
    /// followed by b.
    /// </param>
    public static uint Of(ReadOnlySpan<byte> bytes, uint before = 0)
    {
        var state = ~before;
        for (; BitConverter.IsLittleEndian && bytes.Length >= BlockBytes; bytes = bytes[BlockBytes..])
        {
            state = AddBlock(state, bytes);
        }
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

    /// <summary>
    /// The instruction takes three cycles, but one can begin in each cycle. So three parts are summed side by side. A
    /// CRC is linear: the state after a part is the state after as many zeros, XOR the sum of the part alone.
    /// </summary>
    private static uint AddBlock(uint state, ReadOnlySpan<byte> bytes)
    {
        var words = MemoryMarshal.Cast<byte, ulong>(bytes[..BlockBytes]);
        var (first, second, third) = (state, 0u, 0u);
        for (var i = 0; i < PartWords; i++)
        {
            first = BitOperations.Crc32C(first, words[i]);
            second = BitOperations.Crc32C(second, words[PartWords + i]);
            third = BitOperations.Crc32C(third, words[(2 * PartWords) + i]);
        }
        return AfterZeros(AfterZeros(first) ^ second) ^ third;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static uint AfterZeros(uint state) =>
        s_afterZeros[(byte)state] ^ s_afterZeros[0x100 + (byte)(state >> 8)]
        ^ s_afterZeros[0x200 + (byte)(state >> 16)] ^ s_afterZeros[0x300 + (state >> 24)];

    private static uint[] ComputeAfterZeros()
    {
        var states = new uint[sizeof(uint) * 0x100];
        for (var i = 0; i < states.Length; i++)
        {
            states[i] = (uint)(i % 0x100) << (i / 0x100 * 8);
            for (var word = 0; word < PartWords; word++)
            {
                states[i] = BitOperations.Crc32C(states[i], 0UL);
            }
        }
        return states;
    }
}
