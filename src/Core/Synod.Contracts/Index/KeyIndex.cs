using System.Numerics;
using Synod.Contracts.Memory;

namespace Synod.Contracts.Index;

/// <summary>
/// A B+-tree over the keys, stored in arrays of structs. This part of the class searches and counts. A deleted key
/// stays in the index until compaction has removed its last version.
/// </summary>
internal sealed partial class KeyIndex
{
    /// <summary>Entries of a node. It equals the number of bits in <see cref="LeafNode.Live"/>.</summary>
    public const int Fanout = 64;

    private const int DepthMax = 32;
    private const int LeafChunkLog = 5;
    private const int InnerChunkLog = 4;

    private readonly ByteSlabs _bytes;
    private readonly StructTable<LeafNode> _leaves = new(LeafChunkLog);
    private readonly StructTable<InnerNode> _inners = new(InnerChunkLog);

    // The path of the last Locate from the root to the leaf, and the fences of the leaf. The next change uses them.
    private readonly PathStep[] _path = new PathStep[DepthMax];
    private SlabRef _leafLow;
    private SlabRef _leafHigh;

    // The leaf at the end of that path, or 0 if a split or a removal has changed the tree since.
    private uint _pathLeaf;

    private uint _root;
    private int _depth;

    /// <summary>Creates an empty index over keys whose bytes are in <paramref name="bytes"/>.</summary>
    public KeyIndex(ByteSlabs bytes)
    {
        _bytes = bytes;
        _root = AddLeaf();
    }

    /// <summary>Keys in the index, including deleted keys that compaction has not removed yet.</summary>
    public long Keys { get; private set; }

    /// <summary>Keys whose newest version is not a deletion.</summary>
    public long LiveKeys { get; private set; }

    public int Arrays => _leaves.Arrays + _inners.Arrays;

    public long AllocatedBytes => _leaves.AllocatedBytes + _inners.AllocatedBytes;

    /// <summary>Bytes in use. Unused entries of nodes do not count.</summary>
    public long UsedBytes => Keys * (sizeof(ulong) + sizeof(ulong) + sizeof(uint));

    public ref LeafNode Leaf(uint number) => ref _leaves[number];

    /// <summary>
    /// Finds the position of a key, or the position at which to insert it. The path is kept for the change that may
    /// follow, such as an insert.
    /// </summary>
    public KeyPosition Locate(ReadOnlySpan<byte> key)
    {
        LocateLeaf(key);
        return LocateInPathLeaf(key);
    }

    /// <summary>The first step of <see cref="Locate"/>: finds the leaf of a key, but does not read that leaf.</summary>
    public uint LocateLeaf(ReadOnlySpan<byte> key)
    {
        var node = _root;
        var low = SlabRef.None;
        var high = SlabRef.None;
        for (var level = 0; level < _depth; level++)
        {
            ref var inner = ref _inners[node];
            var slot = ChildSlot(ref inner, key);
            _path[level] = new PathStep(node, slot, low, high);
            if (slot + 1 < inner.Count)
            {
                high = inner.Separators[slot + 1];
            }
            if (slot > 0)
            {
                low = inner.Separators[slot];
            }
            node = inner.Children[slot];
        }
        _leafLow = low;
        _leafHigh = high;
        _pathLeaf = node;
        return node;
    }

    /// <summary>
    /// The same as <see cref="Locate"/>, but faster for a key in the leaf of the previous search. This suits keys that
    /// come in order.
    /// </summary>
    public KeyPosition LocateNearby(ReadOnlySpan<byte> key)
    {
        var isNearby = _pathLeaf != 0 && _bytes[_leafLow].SequenceCompareTo(key) <= 0
            && (_leafHigh.IsNone || key.SequenceCompareTo(_bytes[_leafHigh]) < 0);
        return isNearby ? LocateInPathLeaf(key) : Locate(key);
    }

    /// <summary>
    /// The position of the first key at or after <paramref name="key"/>. It is never past the end of a leaf.
    /// </summary>
    public KeyPosition Seek(ReadOnlySpan<byte> key)
    {
        var position = Locate(key);
        ref var leaf = ref _leaves[position.Leaf];
        return position.Slot < leaf.Count ? position : new KeyPosition(leaf.Next, 0, false);
    }

    /// <summary>The number of existing keys before <paramref name="key"/>.</summary>
    public long LiveBefore(ReadOnlySpan<byte> key)
    {
        var position = Locate(key);
        long before = 0;
        for (var level = 0; level < _depth; level++)
        {
            ref var inner = ref _inners[_path[level].Node];
            for (var slot = 0; slot < _path[level].Slot; slot++)
            {
                before += inner.Live[slot];
            }
        }
        var mask = position.Slot == Fanout ? ulong.MaxValue : (1UL << position.Slot) - 1;
        return before + BitOperations.PopCount(_leaves[position.Leaf].Live & mask);
    }

    public ReadOnlySpan<byte> KeyAt(KeyPosition position) => _bytes[_leaves[position.Leaf].Keys[position.Slot]];

    private KeyPosition LocateInPathLeaf(ReadOnlySpan<byte> key)
    {
        var place = LowerBound(ref _leaves[_pathLeaf], key, out var found);
        return new KeyPosition(_pathLeaf, place, found);
    }

    /// <summary>The last child whose separator is at most the key.</summary>
    private int ChildSlot(ref InnerNode inner, ReadOnlySpan<byte> key)
    {
        // A key between two fences starts with the prefix that these share. At an edge, this must be checked.
        if (inner.IsAtEdge && inner.PrefixLength > 0)
        {
            var prefix = _bytes[inner.Separators[1]][..inner.PrefixLength];
            if (!key.StartsWith(prefix))
            {
                return key.SequenceCompareTo(prefix) < 0 ? 0 : inner.Count - 1;
            }
        }
        var head = KeyHead.Of(key, inner.PrefixLength);
        var (low, high) = KeyHead.FindEqual(inner.Heads[1..inner.Count], head);
        while (low < high)
        {
            var middle = (low + high) >> 1;
            if (_bytes[inner.Separators[middle + 1]].SequenceCompareTo(key) <= 0)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }
        return low;
    }

    private int LowerBound(ref LeafNode leaf, ReadOnlySpan<byte> key, out bool found)
    {
        var (low, high) = KeyHead.FindEqual(leaf.Heads[..leaf.Count], KeyHead.Of(key, leaf.PrefixLength));
        found = false;
        while (low < high)
        {
            var middle = (low + high) >> 1;
            // If prefix and head cover the key, only the lengths can differ. That saves a read from another page.
            var order = key.Length <= leaf.PrefixLength + sizeof(ulong)
                ? leaf.Keys[middle].Length - key.Length
                : _bytes[leaf.Keys[middle]].SequenceCompareTo(key);
            if (order == 0)
            {
                found = true;
                return middle;
            }
            if (order < 0)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }
        return low;
    }

    private int SharedPrefix(SlabRef low, SlabRef high) =>
        low.IsNone || high.IsNone ? 0 : _bytes[low].CommonPrefixLength(_bytes[high]);

    /// <summary>One step of a path: the inner node, the slot of the child, and the fences of the node.</summary>
    private readonly record struct PathStep(uint Node, int Slot, SlabRef Low, SlabRef High);
}
