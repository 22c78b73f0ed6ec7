namespace Synod.Api.Redis.Connections;

/// <summary>A Bloom filter of keys. It can report a key that was not added, but it never misses an added key.</summary>
internal sealed class KeyFilter
{
    private const int Words = 128;

    private readonly ulong[] _bits = new ulong[Words];

    /// <summary>Adds a key.</summary>
    /// <returns>False if the key may have been added before.</returns>
    public bool TryAdd(ReadOnlySpan<byte> key)
    {
        var hash = default(HashCode);
        hash.AddBytes(key);
        var bit = (uint)hash.ToHashCode() % (Words * 64);
        ref var word = ref _bits[bit / 64];
        var isNew = (word & (1UL << (int)(bit % 64))) == 0;
        word |= 1UL << (int)(bit % 64);
        return isNew;
    }

    /// <summary>Removes all keys.</summary>
    public void Clear() => Array.Clear(_bits);
}
