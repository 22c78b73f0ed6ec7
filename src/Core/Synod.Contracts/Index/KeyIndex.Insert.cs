using System.Numerics;
using Synod.Contracts.Memory;
using Synod.Paxos;

namespace Synod.Contracts.Index;

/// <content>Inserts and updates entries, and splits full nodes.</content>
internal sealed partial class KeyIndex
{
    // The first free leaf and the first free inner node, or 0. A free leaf refers to the next one in Next, a free inner
    // node in its first child.
    private uint _freeLeaf;
    private uint _freeInner;

    /// <summary>Sets the newest version of a key that is in the index.</summary>
    /// <param name="position">The result of the preceding <see cref="Locate"/>.</param>
    /// <param name="version">The newest version.</param>
    /// <param name="live">Whether the key exists in this version.</param>
    public void SetNewest(KeyPosition position, uint version, bool live)
    {
        ref var leaf = ref _leaves[position.Leaf];
        Check.That(position.Slot < leaf.Count);
        leaf.Newest[position.Slot] = version;
        var bit = 1UL << position.Slot;
        if ((leaf.Live & bit) != 0 == live)
        {
            return;
        }
        leaf.Live ^= bit;
        AddLive(live ? 1 : -1);
    }

    /// <summary>Adds a new key. Its newest version is a value, not a deletion.</summary>
    /// <param name="position">The result of the preceding <see cref="Locate"/>.</param>
    /// <param name="key">The key's bytes. They must not move while the key is in the index.</param>
    /// <param name="version">The newest version of the key.</param>
    public void Insert(KeyPosition position, SlabRef key, uint version)
    {
        Check.That(!position.Found);
        Keys++;
        AddLive(1);
        ref var leaf = ref _leaves[position.Leaf];
        if (leaf.Count < Fanout)
        {
            InsertEntry(ref leaf, position.Slot, key, version);
        }
        else
        {
            SplitLeaf(position, key, version);
        }
    }

    private void AddLive(int change)
    {
        LiveKeys += change;
        for (var level = 0; level < _depth; level++)
        {
            ref var live = ref _inners[_path[level].Node].Live[_path[level].Slot];
            live = (uint)(live + change);
        }
    }

    private void InsertEntry(ref LeafNode leaf, int slot, SlabRef key, uint version)
    {
        var count = leaf.Count;
        OpenSlot((Span<ulong>)leaf.Heads, slot, count) = KeyHead.Of(_bytes[key], leaf.PrefixLength);
        OpenSlot((Span<SlabRef>)leaf.Keys, slot, count) = key;
        OpenSlot((Span<uint>)leaf.Newest, slot, count) = version;
        var below = (1UL << slot) - 1;
        leaf.Live = (leaf.Live & below) | ((leaf.Live & ~below) << 1) | (1UL << slot);
        leaf.Count = count + 1;
    }

    private void SplitLeaf(KeyPosition position, SlabRef key, uint version)
    {
        _pathLeaf = 0;
        var rightNumber = AddLeaf();
        ref var left = ref _leaves[position.Leaf];
        ref var right = ref _leaves[rightNumber];
        // A key after all others goes into a new leaf, so that inserts in ascending order fill each leaf.
        var appends = position.Slot == Fanout && _leafHigh.IsNone;
        var keep = appends ? Fanout : Fanout / 2;
        var moved = Fanout - keep;
        ((Span<ulong>)left.Heads)[keep..].CopyTo(right.Heads);
        ((Span<SlabRef>)left.Keys)[keep..].CopyTo(right.Keys);
        ((Span<uint>)left.Newest)[keep..].CopyTo(right.Newest);
        right.Live = moved == 0 ? 0 : left.Live >> keep;
        left.Live = moved == 0 ? left.Live : left.Live & ((1UL << keep) - 1);
        right.Count = moved;
        right.PrefixLength = left.PrefixLength;
        left.Count = keep;

        right.Next = left.Next;
        right.Previous = position.Leaf;
        if (left.Next != 0)
        {
            _leaves[left.Next].Previous = rightNumber;
        }
        left.Next = rightNumber;

        if (position.Slot > keep || appends)
        {
            InsertEntry(ref right, position.Slot - keep, key, version);
        }
        else
        {
            InsertEntry(ref left, position.Slot, key, version);
        }
        var separator = StoreSeparator(left.Keys[left.Count - 1], right.Keys[0]);
        SetPrefix(ref left, SharedPrefix(_leafLow, separator));
        SetPrefix(ref right, SharedPrefix(separator, _leafHigh));
        AddChild(_depth - 1, separator, rightNumber, LiveOf(ref left), LiveOf(ref right));
    }

    /// <summary>
    /// Stores the shortest byte sequence that separates two nodes. It is greater than the last key on the left, and at
    /// most the first key on the right.
    /// </summary>
    private SlabRef StoreSeparator(SlabRef lastLeft, SlabRef firstRight)
    {
        var right = _bytes[firstRight];
        var length = _bytes[lastLeft].CommonPrefixLength(right) + 1;
        return _bytes.Store(right[..length]);
    }

    /// <summary>
    /// A child of the node at <paramref name="level"/> was split: adds its new right half to that node.
    /// </summary>
    private void AddChild(int level, SlabRef separator, uint child, uint leftLive, uint rightLive)
    {
        if (level < 0)
        {
            AddRoot(separator, child, leftLive, rightLive);
            return;
        }
        var step = _path[level];
        ref var inner = ref _inners[step.Node];
        inner.Live[step.Slot] = leftLive;
        if (inner.Count < Fanout)
        {
            InsertChild(ref inner, step.Slot + 1, separator, child, rightLive);
            SetHeads(ref inner, step.Low, step.High);
            return;
        }
        SplitInner(level, separator, child, rightLive);
    }

    private void SplitInner(int level, SlabRef separator, uint child, uint childLive)
    {
        var step = _path[level];
        var rightNumber = AddInner();
        ref var left = ref _inners[step.Node];
        ref var right = ref _inners[rightNumber];
        var slot = step.Slot + 1;
        var appends = slot == Fanout && step.High.IsNone;
        var keep = appends ? Fanout : Fanout / 2;
        ((Span<SlabRef>)left.Separators)[keep..].CopyTo(right.Separators);
        ((Span<uint>)left.Children)[keep..].CopyTo(right.Children);
        ((Span<uint>)left.Live)[keep..].CopyTo(right.Live);
        right.Count = Fanout - keep;
        left.Count = keep;

        var promoted = appends ? separator : right.Separators[0];
        if (slot > keep || appends)
        {
            InsertChild(ref right, slot - keep, separator, child, childLive);
        }
        else
        {
            InsertChild(ref left, slot, separator, child, childLive);
        }
        right.Separators[0] = SlabRef.None;
        SetHeads(ref left, step.Low, promoted);
        SetHeads(ref right, promoted, step.High);
        AddChild(level - 1, promoted, rightNumber, LiveOf(ref left), LiveOf(ref right));
    }

    private void AddRoot(SlabRef separator, uint child, uint leftLive, uint rightLive)
    {
        Check.That(_depth + 1 < DepthMax);
        var number = AddInner();
        ref var root = ref _inners[number];
        root.Children[0] = _root;
        root.Live[0] = leftLive;
        root.Count = 1;
        InsertChild(ref root, 1, separator, child, rightLive);
        SetHeads(ref root, SlabRef.None, SlabRef.None);
        _root = number;
        _depth++;
    }

    /// <summary>The caller must set the heads afterwards.</summary>
    private static void InsertChild(ref InnerNode inner, int slot, SlabRef separator, uint child, uint live)
    {
        var count = inner.Count;
        OpenSlot((Span<SlabRef>)inner.Separators, slot, count) = separator;
        OpenSlot((Span<uint>)inner.Children, slot, count) = child;
        OpenSlot((Span<uint>)inner.Live, slot, count) = live;
        inner.Count = count + 1;
    }

    private void SetPrefix(ref LeafNode leaf, int prefixLength)
    {
        if (leaf.PrefixLength == prefixLength)
        {
            return;
        }
        leaf.PrefixLength = prefixLength;
        for (var slot = 0; slot < leaf.Count; slot++)
        {
            leaf.Heads[slot] = KeyHead.Of(_bytes[leaf.Keys[slot]], prefixLength);
        }
    }

    /// <summary>Sets the prefix and the heads of a node whose separators or fences have changed.</summary>
    private void SetHeads(ref InnerNode inner, SlabRef low, SlabRef high)
    {
        inner.IsAtEdge = low.IsNone || high.IsNone;
        inner.PrefixLength = inner.IsAtEdge && inner.Count > 1
            ? SharedPrefix(inner.Separators[1], inner.Separators[inner.Count - 1])
            : SharedPrefix(low, high);
        for (var slot = 1; slot < inner.Count; slot++)
        {
            inner.Heads[slot] = KeyHead.Of(_bytes[inner.Separators[slot]], inner.PrefixLength);
        }
    }

    private static uint LiveOf(ref LeafNode leaf) => (uint)BitOperations.PopCount(leaf.Live);

    private static uint LiveOf(ref InnerNode inner)
    {
        uint live = 0;
        for (var slot = 0; slot < inner.Count; slot++)
        {
            live += inner.Live[slot];
        }
        return live;
    }

    /// <summary>Shifts the entries from a slot on by one, and returns the freed slot.</summary>
    private static ref T OpenSlot<T>(Span<T> row, int slot, int count)
    {
        row[slot..count].CopyTo(row[(slot + 1)..]);
        return ref row[slot];
    }

    private uint AddLeaf()
    {
        if (_freeLeaf == 0)
        {
            return _leaves.Add();
        }
        var number = _freeLeaf;
        _freeLeaf = _leaves[number].Next;
        _leaves[number] = default;
        return number;
    }

    private uint AddInner()
    {
        if (_freeInner == 0)
        {
            return _inners.Add();
        }
        var number = _freeInner;
        _freeInner = _inners[number].Children[0];
        _inners[number] = default;
        return number;
    }
}
