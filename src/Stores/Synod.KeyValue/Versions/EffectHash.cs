using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace Synod.KeyValue.Versions;

/// <summary>
/// A running hash over effects. Each effect is mixed into the hash of all earlier effects, so replicas with equal
/// hashes have made the same changes in the same order. It detects software faults and faulty memory, not an adversary.
/// It is the same on every machine.
/// </summary>
internal struct EffectHash(ulong sum)
{
    // Odd constants with well-mixed bits: the fractional parts of the golden ratio and of the square root of two.
    private const ulong First = 0x9E3779B97F4A7C15;
    private const ulong Second = 0x6A09E667F3BCC909;

    private ulong _sum = sum;

    public readonly ulong Sum => _sum;

    /// <summary>Mixes in a number. From the same hash, different numbers always lead to different hashes.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Add(ulong number)
    {
        var mixed = (_sum ^ number) * First;
        mixed ^= mixed >> 32;
        _sum = (mixed * Second) + First;
    }

    /// <summary>Mixes in the length and the bytes.</summary>
    public void Add(ReadOnlySpan<byte> bytes)
    {
        Add((ulong)bytes.Length);
        while (bytes.Length >= sizeof(ulong))
        {
            Add(BinaryPrimitives.ReadUInt64LittleEndian(bytes));
            bytes = bytes[sizeof(ulong)..];
        }
        ulong rest = 0;
        for (var index = 0; index < bytes.Length; index++)
        {
            rest |= (ulong)bytes[index] << (index * 8);
        }
        if (bytes.Length > 0)
        {
            Add(rest);
        }
    }
}
