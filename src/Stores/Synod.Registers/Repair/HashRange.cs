using System.Numerics;

namespace Synod.Registers.Repair;

/// <summary>The keys whose hashes begin with the same hexadecimal digits.</summary>
/// <param name="Path">A one, followed by these digits. It is part of the wire format.</param>
internal readonly record struct HashRange(uint Path)
{
    public const int Parts = 1 << DigitBits;

    /// <summary>The most digits. They divide the keys into 16 million ranges.</summary>
    public const int DepthMax = 6;

    private const int DigitBits = 4;

    public static HashRange All => new(1);

    public int Depth => BitOperations.Log2(Path) / DigitBits;

    public bool IsValid => Depth <= DepthMax && Path >> (Depth * DigitBits) == 1;

    /// <summary>The lowest hash of the range.</summary>
    public ulong First => Depth == 0 ? 0 : (ulong)Path << (64 - (Depth * DigitBits));

    /// <summary>The part that has a hash, among the parts of a range with this depth.</summary>
    public static int PartOf(ulong hash, int depth) => (int)((hash << (depth * DigitBits)) >> (64 - DigitBits));

    public HashRange Part(int part) => new((Path << DigitBits) | (uint)part);

    public bool Contains(ulong hash) => Depth == 0 || (hash ^ First) >> (64 - (Depth * DigitBits)) == 0;
}
