using Synod.Contracts.Index;
using Synod.Contracts.Memory;
using Synod.KeyValue.Commands;

namespace Synod.KeyValue.Versions;

/// <summary>
/// Loads what the next puts will read into the processor's cache. It changes nothing. One put waits for its leaf, then
/// for its entry, then for the previous version. Here each of these steps is a short loop over all puts, so their waits
/// overlap. (Group prefetching: Chen and others 2004, Improving Hash Join Performance through Prefetching.)
/// </summary>
internal static class PutPreloader
{
    private const int CommandsMax = 64;

    /// <summary>Accepts any bytes. It ignores commands other than puts, and all after the first 64.</summary>
    public static void Preload(KeySpace space, ReadOnlySpan<ReadOnlyMemory<byte>> commands)
    {
        Span<Search> searches = stackalloc Search[Math.Min(commands.Length, CommandsMax)];
        var count = 0;
        for (var i = 0; i < searches.Length; i++)
        {
            var command = commands[i].Span;
            var reader = new CommandReader(command);
            var key = reader.Begin() == CommandKind.Put ? reader.Put().Key : default;
            if (command.Overlaps(key, out var start))
            {
                var leaf = space.Index.LocateLeaf(key);
                searches[count++] = new Search { Command = i, Key = start..(start + key.Length), Leaf = leaf };
            }
        }
        searches = searches[..count];
        LoadHeads(space.Index, searches);
        foreach (ref var search in searches)
        {
            ref var leaf = ref space.Index.Leaf(search.Leaf);
            var head = KeyHead.Of(commands[search.Command].Span[search.Key], leaf.PrefixLength);
            var (first, end) = KeyHead.FindEqual(leaf.Heads[..leaf.Count], head);
            search.Slot = first < end ? first : -1;
        }
        LoadVersions(space, searches);
    }

    private static void LoadHeads(KeyIndex index, ReadOnlySpan<Search> searches)
    {
        foreach (ref readonly var search in searches)
        {
            ProcessorCache.Load(in index.Leaf(search.Leaf).Count);
        }
        foreach (ref readonly var search in searches)
        {
            ref var leaf = ref index.Leaf(search.Leaf);
            for (var slot = KeyHead.HeadsPerLine - 1; slot < KeyIndex.Fanout; slot += KeyHead.HeadsPerLine)
            {
                ProcessorCache.Load(in leaf.Heads[slot]);
            }
        }
    }

    private static void LoadVersions(KeySpace space, Span<Search> searches)
    {
        for (var i = 0; i < searches.Length; i++)
        {
            ref var search = ref searches[i];
            if (search.Slot >= 0)
            {
                ref var leaf = ref space.Index.Leaf(search.Leaf);
                ProcessorCache.Load(in leaf.Keys[search.Slot]);
                search.Version = leaf.Newest[search.Slot];
            }
        }
        foreach (ref readonly var search in searches)
        {
            if (search.Version != 0)
            {
                ref var record = ref space.Versions[search.Version];
                ProcessorCache.Load(in record.ModRevision); // The first and the last field can be in different lines.
                ProcessorCache.Load(in record.Puts);
            }
        }
    }

    private struct Search
    {
        public int Command;
        public Range Key;
        public uint Leaf;

        /// <summary>The first entry with the head of the key, or -1. It can belong to another key.</summary>
        public int Slot;
        public uint Version;
    }
}
