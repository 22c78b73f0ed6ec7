using System.Buffers.Binary;
using Synod.Contracts;

namespace Synod.ZooKeeper.Tree;

/// <summary>Compares paths in hash tables. The order of such a table never reaches the state or a client.</summary>
/// <param name="seed">A secret of this process. Otherwise a client could choose paths that all collide.</param>
internal sealed class BytesComparer(ulong seed)
    : IEqualityComparer<byte[]>, IAlternateEqualityComparer<ReadOnlySpan<byte>, byte[]>
{
    public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

    public bool Equals(ReadOnlySpan<byte> alternate, byte[] other) => alternate.SequenceEqual(other);

    public int GetHashCode(byte[] obj) => GetHashCode(obj.AsSpan());

    public int GetHashCode(ReadOnlySpan<byte> alternate)
    {
        var hash = seed + (ulong)alternate.Length;
        for (; alternate.Length >= sizeof(ulong); alternate = alternate[sizeof(ulong)..])
        {
            hash = SplitMix64.Mix(hash ^ BinaryPrimitives.ReadUInt64LittleEndian(alternate));
        }
        var last = 0UL;
        foreach (var each in alternate)
        {
            last = (last << 8) | each;
        }
        return (int)SplitMix64.Mix(hash ^ last);
    }

    public byte[] Create(ReadOnlySpan<byte> alternate) => alternate.ToArray();
}
