using System.Diagnostics.CodeAnalysis;
using Synod.Api.Redis.Collections;

namespace Synod.Api.Redis.Connections;

/// <summary>Compares keys by their bytes.</summary>
internal sealed class KeyComparer : IEqualityComparer<ReadOnlyMemory<byte>>
{
    public static readonly KeyComparer Instance = new();

    public bool Equals(ReadOnlyMemory<byte> x, ReadOnlyMemory<byte> y) => x.Span.SequenceEqual(y.Span);

    public int GetHashCode([DisallowNull] ReadOnlyMemory<byte> key) => BytesComparer.HashOf(key.Span);
}
