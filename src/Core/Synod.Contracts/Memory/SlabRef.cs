using Synod.Paxos;

namespace Synod.Contracts.Memory;

/// <summary>
/// A reference to bytes in the slabs: slab number (22 bits), offset in units of eight bytes (17), length (25). It is a
/// number and not an object, because the garbage collector would have to follow an object per key.
/// </summary>
internal readonly record struct SlabRef(ulong Bits)
{
    private const int LengthBits = 25;
    private const int OffsetBits = 17;

    /// <summary>The longest byte sequence that a reference can express.</summary>
    public const int LengthMax = (1 << LengthBits) - 1;

    public const int SlabsMax = 1 << 22;

    /// <summary>No bytes. Slab 0 is never used, so no block has this value.</summary>
    public static SlabRef None => default;

    public bool IsNone => Bits == 0;

    public int Slab => (int)(Bits >> (LengthBits + OffsetBits));

    /// <summary>The offset of the first byte in the slab.</summary>
    public int Offset => (int)((Bits >> LengthBits) & ((1UL << OffsetBits) - 1)) * SizeClasses.Granule;

    public int Length => (int)(Bits & LengthMax);

    public static SlabRef Of(int slab, int offset, int length)
    {
        Check.That(slab is > 0 and < SlabsMax && length is > 0 and <= LengthMax);
        return new(((ulong)slab << (LengthBits + OffsetBits))
            | ((ulong)(offset / SizeClasses.Granule) << LengthBits)
            | (uint)length);
    }
}
