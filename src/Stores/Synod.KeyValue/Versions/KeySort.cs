using System.Buffers.Binary;

namespace Synod.KeyValue.Versions;

/// <summary>
/// Sorts versions by their keys. Each visit of a key can miss the processor's cache. So the sort first orders numbers
/// with the eight bytes after the common prefix, and compares keys only where these are equal.
/// </summary>
internal static class KeySort
{
    /// <summary>The work to look at one key.</summary>
    public const int VisitSteps = 4;

    /// <summary>So many numbers are sorted without a pause, which is faster.</summary>
    private const int UnpausedMax = 256 * 1024;

    public static void Sort(KeySpace space, Span<uint> versions)
    {
        if (versions.Length < 2)
        {
            return;
        }
        var prefix = space.KeyOf(versions[0]);
        foreach (var version in versions)
        {
            space.Spend(VisitSteps);
            prefix = prefix[..prefix.CommonPrefixLength(space.KeyOf(version))];
        }
        var words = new ulong[versions.Length].AsSpan();
        for (var i = 0; i < words.Length; i++)
        {
            space.Spend(VisitSteps);
            words[i] = WordOf(space.KeyOf(versions[i])[prefix.Length..]);
        }
        SortWords(space, words, versions);
        Comparison<uint> byKey = (left, right) =>
        {
            space.Spend(VisitSteps);
            return space.KeyOf(left).SequenceCompareTo(space.KeyOf(right));
        };
        for (int start = 0, count; start < words.Length; start += count)
        {
            count = words[start..].IndexOfAnyExcept(words[start]) is >= 0 and var next ? next : words.Length - start;
            versions.Slice(start, count).Sort(byKey);
        }
    }

    private static void SortWords(KeySpace space, Span<ulong> words, Span<uint> versions)
    {
        if (words.Length <= UnpausedMax)
        {
            words.Sort(versions);
            return;
        }
        words.Sort(versions, (left, right) =>
        {
            space.Spend(1);
            return left.CompareTo(right);
        });
    }

    private static ulong WordOf(ReadOnlySpan<byte> bytes)
    {
        Span<byte> word = stackalloc byte[sizeof(ulong)];
        word.Clear();
        bytes[..Math.Min(bytes.Length, word.Length)].CopyTo(word);
        return BinaryPrimitives.ReadUInt64BigEndian(word);
    }
}
