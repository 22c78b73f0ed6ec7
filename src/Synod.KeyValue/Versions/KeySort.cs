using System.Buffers.Binary;

namespace Synod.KeyValue.Versions;

/// <summary>
/// Sorts versions by their keys. Each visit of a key can miss the processor's cache. So the sort first orders numbers
/// with the eight bytes after the common prefix, and compares keys only where these are equal.
/// </summary>
internal static class KeySort
{
    public static void Sort(KeySpace space, Span<uint> versions)
    {
        if (versions.Length < 2)
        {
            return;
        }
        var prefix = space.KeyOf(versions[0]);
        foreach (var version in versions)
        {
            prefix = prefix[..prefix.CommonPrefixLength(space.KeyOf(version))];
        }
        var words = new ulong[versions.Length].AsSpan();
        for (var i = 0; i < words.Length; i++)
        {
            words[i] = WordOf(space.KeyOf(versions[i])[prefix.Length..]);
        }
        words.Sort(versions);
        Comparison<uint> byKey = (left, right) => space.KeyOf(left).SequenceCompareTo(space.KeyOf(right));
        for (int start = 0, count; start < words.Length; start += count)
        {
            count = words[start..].IndexOfAnyExcept(words[start]) is >= 0 and var next ? next : words.Length - start;
            versions.Slice(start, count).Sort(byKey);
        }
    }

    private static ulong WordOf(ReadOnlySpan<byte> bytes)
    {
        Span<byte> word = stackalloc byte[sizeof(ulong)];
        word.Clear();
        bytes[..Math.Min(bytes.Length, word.Length)].CopyTo(word);
        return BinaryPrimitives.ReadUInt64BigEndian(word);
    }
}
