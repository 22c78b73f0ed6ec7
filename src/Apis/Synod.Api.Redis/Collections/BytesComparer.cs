using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;

namespace Synod.Api.Redis.Collections;

/// <summary>Compares elements by their bytes. A hash table can be searched for a span without a copy.</summary>
internal sealed class BytesComparer : IEqualityComparer<byte[]>, IAlternateEqualityComparer<ReadOnlySpan<byte>, byte[]>
{
    public static readonly BytesComparer Instance = new();

    /// <summary>
    /// The hash for all bytes that clients choose. It is that of strings, whose seed prevents collisions.
    /// <see cref="HashCode"/> has inputs that collide with every seed, and their lookups would take unbounded time.
    /// </summary>
    public static int HashOf(ReadOnlySpan<byte> bytes) =>
        string.GetHashCode(MemoryMarshal.Cast<byte, char>(bytes)) ^ (bytes.Length % 2 == 0 ? 0 : 1 + bytes[^1]);

    public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

    public bool Equals(ReadOnlySpan<byte> alternate, byte[] other) => alternate.SequenceEqual(other);

    public int GetHashCode([DisallowNull] byte[] bytes) => GetHashCode(bytes.AsSpan());

    public int GetHashCode(ReadOnlySpan<byte> alternate) => HashOf(alternate);

    public byte[] Create(ReadOnlySpan<byte> alternate) => alternate.ToArray();
}
