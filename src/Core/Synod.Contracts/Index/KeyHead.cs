using System.Buffers.Binary;

namespace Synod.Contracts.Index;

/// <summary>The part of a key that the nodes of the index store inline.</summary>
internal static class KeyHead
{
    /// <summary>The heads in one line of the processor's cache.</summary>
    public const int HeadsPerLine = 8;

    /// <summary>
    /// The eight bytes after <paramref name="skip"/> as a big-endian number, padded with zeros. If two heads differ,
    /// the keys have the same order as the heads. If the heads are equal, the keys themselves must be compared.
    /// </summary>
    public static ulong Of(ReadOnlySpan<byte> key, int skip)
    {
        var rest = key[skip..];
        if (rest.Length >= sizeof(ulong))
        {
            return BinaryPrimitives.ReadUInt64BigEndian(rest);
        }
        ulong head = 0;
        for (var index = 0; index < rest.Length; index++)
        {
            head |= (ulong)rest[index] << (56 - (index * 8));
        }
        return head;
    }

    /// <summary>The number of heads that are less than <paramref name="head"/>. They must be in ascending order.</summary>
    /// <remarks>
    /// A binary search would wait for one cache line after the other. These reads do not depend on each other, so the
    /// processor loads all lines at once.
    /// </remarks>
    private static int CountBelow(ReadOnlySpan<ulong> heads, ulong head)
    {
        var below = 0;
        for (var last = HeadsPerLine - 1; last < heads.Length; last += HeadsPerLine)
        {
            below += (heads[last] < head ? 1 : 0) * HeadsPerLine;
        }
        foreach (var other in heads[below..Math.Min(below + HeadsPerLine, heads.Length)])
        {
            below += other < head ? 1 : 0;
        }
        return below;
    }

    /// <summary>The positions of the heads that equal <paramref name="head"/>; the end is exclusive.</summary>
    /// <remarks>If no head is equal, both are the position at which it would be inserted.</remarks>
    public static (int Start, int End) FindEqual(ReadOnlySpan<ulong> heads, ulong head)
    {
        var start = CountBelow(heads, head);
        var end = start;
        while (end < heads.Length && heads[end] == head)
        {
            end++;
        }
        return (start, end);
    }
}
