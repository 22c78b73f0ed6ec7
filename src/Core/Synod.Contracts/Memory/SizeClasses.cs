using System.Numerics;

namespace Synod.Contracts.Memory;

/// <summary>
/// The block sizes of the slabs: multiples of eight up to 128 bytes, then four sizes per doubling. At most seven bytes
/// of a small block, and a fifth of a larger one, are unused.
/// </summary>
internal static class SizeClasses
{
    /// <summary>The offset of every block is a multiple of this.</summary>
    public const int Granule = 8;

    /// <summary>The largest block that shares a slab. Longer byte sequences get a slab of their own.</summary>
    public const int SharedBytesMax = 128 * 1024;

    public const int Count = FineCount + (4 * 10);

    private const int FineBytesMax = 128;
    private const int FineCount = FineBytesMax / Granule;
    private const int FineLog = 7;

    public static int ClassOf(int length)
    {
        if (length <= FineBytesMax)
        {
            return (length - 1) / Granule;
        }
        var last = length - 1;
        var log = BitOperations.Log2((uint)last);
        return FineCount + ((log - FineLog) * 4) + ((last >> (log - 2)) & 3);
    }

    public static int BlockBytes(int sizeClass)
    {
        if (sizeClass < FineCount)
        {
            return (sizeClass + 1) * Granule;
        }
        var step = sizeClass - FineCount;
        var log = FineLog + (step / 4);
        return (1 << log) + (((step % 4) + 1) << (log - 2));
    }
}
