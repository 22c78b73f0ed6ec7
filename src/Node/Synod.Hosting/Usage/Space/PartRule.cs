namespace Synod.Hosting.Usage.Space;

/// <summary>
/// Finds the part to which a name belongs: its beginning up to the next separator after the prefix. So
/// <c>shop/orders/7</c> belongs to <c>shop/</c>, and below that prefix to <c>shop/orders/</c>.
/// </summary>
/// <param name="prefixBytes">The length of the prefix.</param>
/// <param name="separators">The bytes that end a level.</param>
internal sealed class PartRule(int prefixBytes, byte[] separators)
{
    /// <summary>With it, a prefix fits into a URL even if each byte is escaped.</summary>
    public const int PrefixBytesMax = 1024;

    /// <summary>A longer level is cut into several, so that long keys cannot fill the memory or the answer.</summary>
    public const int LevelBytesMax = 256;

    /// <summary>Keys have no fixed separator. These are the customs of etcd and of Redis.</summary>
    public static ReadOnlySpan<byte> OfKeys => "/:"u8;

    public static ReadOnlySpan<byte> OfPaths => "/"u8;

    /// <summary>The longest name of a part.</summary>
    public int NameBytesMax => prefixBytes + LevelBytesMax;

    /// <summary>The length of the group that has the name; null if the name is a part of its own.</summary>
    public int? GroupLengthOf(ReadOnlySpan<byte> name)
    {
        var level = name[prefixBytes..Math.Min(name.Length, NameBytesMax)];
        // Otherwise all keys such as /registry/pods would be in the one group "/".
        var start = level.IndexOfAnyExcept(separators);
        var end = start < 0 ? -1 : level[start..].IndexOfAny(separators);
        return end >= 0 ? prefixBytes + start + end + 1
            : level.Length == LevelBytesMax ? NameBytesMax
            : null;
    }
}
