using Synod.Paxos;

namespace Synod.Storage.Journals;

/// <summary>
/// Contains the position of the latest persisted record for each key of each group. The keys are slots: they are dense,
/// mostly written in order, and removed from below. An entry has eight bytes. The entries are in pages, so that the
/// index grows without copying them. Only pages between the lowest and the highest used key take memory.
/// </summary>
internal sealed class PositionIndex
{
    private const int PageKeys = 4096;
    private const int OffsetBits = 32;
    private const int OffsetUnitBytes = 8;

    /// <summary>The highest key. The limit prevents overflows in calculations with keys.</summary>
    internal const ulong KeyMax = 1UL << 62;

    /// <summary>
    /// The most pages from the lowest to the highest used one. So many pages would take half a terabyte of memory.
    /// Snapshots trim the journal long before.
    /// </summary>
    private const ulong PagesMax = 1UL << 24;

    private sealed class Pages(uint group)
    {
        public readonly uint Group = group;
        public ulong First;
        public ulong[]?[] All = [];
        public ulong DroppedUpTo;
    }

    private Pages[] _groups = [];

    internal void Set(uint group, ulong key, ulong segment, long offset)
    {
        Check.That(key is > 0 and <= KeyMax);
        Check.That(segment < 1UL << OffsetBits && offset % OffsetUnitBytes == 0);
        Check.That(offset / OffsetUnitBytes < 1L << OffsetBits);
        var pages = PagesOf(group) ?? Add(group);
        if (key > pages.DroppedUpTo)
        {
            var entries = Reach(pages, key / PageKeys);
            entries[key % PageKeys] = (segment << OffsetBits) | (ulong)(offset / OffsetUnitBytes);
        }
    }

    internal bool TryGet(uint group, ulong key, out ulong segment, out long offset)
    {
        var pages = PagesOf(group);
        var page = key / PageKeys;
        var found = pages is not null && key > pages.DroppedUpTo && page >= pages.First
            && page - pages.First < (ulong)pages.All.Length;
        var entry = found ? pages!.All[page - pages.First]?[key % PageKeys] ?? 0 : 0;
        segment = entry >> OffsetBits;
        offset = (long)(entry & ((1UL << OffsetBits) - 1)) * OffsetUnitBytes;
        return entry != 0;
    }

    /// <summary>An upper bound of all keys of the group that have an entry.</summary>
    internal ulong KeyBound(uint group) =>
        PagesOf(group) is { } pages ? (pages.First + (ulong)pages.All.Length) * PageKeys : 0;

    /// <summary>Removes the entries of all keys up to <paramref name="upToKey"/>.</summary>
    internal void Drop(uint group, ulong upToKey)
    {
        var pages = PagesOf(group) ?? Add(group);
        if (upToKey <= pages.DroppedUpTo)
        {
            return;
        }
        pages.DroppedUpTo = upToKey;
        var first = (upToKey + 1) / PageKeys;
        if (first > pages.First)
        {
            pages.All = pages.All[(int)Math.Min(first - pages.First, (ulong)pages.All.Length)..];
            pages.First = first;
        }
    }

    private static ulong[] Reach(Pages pages, ulong page)
    {
        if (pages.All.Length == 0)
        {
            pages.First = page;
        }
        if (page < pages.First)
        {
            Check.That(pages.First - page + (ulong)pages.All.Length <= PagesMax);
            pages.All = [.. new ulong[]?[(int)(pages.First - page)], .. pages.All];
            pages.First = page;
        }
        var at = page - pages.First;
        if (at >= (ulong)pages.All.Length)
        {
            Check.That(at < PagesMax);
            Array.Resize(ref pages.All, (int)Math.Min(Math.Max(at + 1, 2 * (ulong)pages.All.Length), PagesMax));
        }
        // Pinned, because the garbage collector would otherwise copy the long-lived page from generation to generation.
        // The first page is not, because only a full collection frees pinned arrays, and simulated logs are short.
        return pages.All[at] ??= GC.AllocateArray<ulong>(PageKeys, pinned: page > 0);
    }

    private Pages? PagesOf(uint group)
    {
        foreach (var pages in _groups)
        {
            if (pages.Group == group)
            {
                return pages;
            }
        }
        return null;
    }

    private Pages Add(uint group)
    {
        var pages = new Pages(group);
        _groups = [.. _groups, pages];
        return pages;
    }
}
