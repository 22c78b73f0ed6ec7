using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics.X86;

namespace Synod.Paxos;

/// <summary>
/// CRC-32C (Castagnoli), the checksum of frames, journal records and snapshots. Processors have an instruction for it.
/// </summary>
internal static class Crc32C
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
    public static uint Of(ReadOnlySpan<byte> bytes, uint before = 0) =>
        Sse42.X64.IsSupported ? Of<Sse42Step>(bytes, before) : Of<PortableStep>(bytes, before);

    private static uint Of<TStep>(ReadOnlySpan<byte> bytes, uint before)
        where TStep : struct, IStep
    {
        var state = ~before;
        for (; BitConverter.IsLittleEndian && bytes.Length >= BlockBytes; bytes = bytes[BlockBytes..])
        {
            state = AddBlock<TStep>(state, bytes);
        }
        while (bytes.Length >= sizeof(ulong))
        {
            state = TStep.Add(state, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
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
    private static uint AddBlock<TStep>(uint state, ReadOnlySpan<byte> bytes)
        where TStep : struct, IStep
    {
        var words = MemoryMarshal.Cast<byte, ulong>(bytes[..BlockBytes]);
        var (first, second, third) = (state, 0u, 0u);
        for (var i = 0; i < PartWords; i++)
        {
            first = TStep.Add(first, words[i]);
            second = TStep.Add(second, words[PartWords + i]);
            third = TStep.Add(third, words[(2 * PartWords) + i]);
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

    private interface IStep
    {
        static abstract uint Add(uint state, ulong word);
    }

    /// <summary>In a native executable for x64, this step would check the processor's features for each word.</summary>
    private readonly struct PortableStep : IStep
    {
        public static uint Add(uint state, ulong word) => BitOperations.Crc32C(state, word);
    }

    private readonly struct Sse42Step : IStep
    {
        public static uint Add(uint state, ulong word) => (uint)Sse42.X64.Crc32(state, word);
    }
}
