using Synod.Contracts.Memory;
using Synod.Paxos;

namespace Synod.Contracts.Index;

/// <content>
/// Removes entries. A node is freed when it is empty, and nodes are never merged. With as many inserts as removals this
/// costs little space and saves most of the work (Johnson and Shasha 1993, B-trees with inserts and deletes: why
/// free-at-empty is better than merge-at-half).
/// </content>
internal sealed partial class KeyIndex
{
    /// <summary>Removes a key whose newest version is a deletion. The caller frees the key's bytes.</summary>
    /// <param name="position">The result of the preceding <see cref="Locate"/>.</param>
    public void Remove(KeyPosition position)
    {
        ref var leaf = ref _leaves[position.Leaf];
        var bit = 1UL << position.Slot;
        Check.That(position.Found && (leaf.Live & bit) == 0);
        Keys--;
        CloseSlot((Span<ulong>)leaf.Heads, position.Slot, leaf.Count);
        CloseSlot((Span<SlabRef>)leaf.Keys, position.Slot, leaf.Count);
        CloseSlot((Span<uint>)leaf.Newest, position.Slot, leaf.Count);
        leaf.Live = (leaf.Live & (bit - 1)) | ((leaf.Live >> 1) & ~(bit - 1));
        leaf.Count--;
        if (leaf.Count == 0 && _depth > 0)
        {
            _pathLeaf = 0;
            DropLeaf(position.Leaf);
            RemoveChild(_depth - 1);
            LowerRoot();
        }
    }

    private void DropLeaf(uint number)
    {
        ref var leaf = ref _leaves[number];
        if (leaf.Previous != 0)
        {
            _leaves[leaf.Previous].Next = leaf.Next;
        }
        if (leaf.Next != 0)
        {
            _leaves[leaf.Next].Previous = leaf.Previous;
        }
        leaf.Next = _freeLeaf;
        _freeLeaf = number;
    }

    private void RemoveChild(int level)
    {
        var step = _path[level];
        ref var inner = ref _inners[step.Node];
        var slot = step.Slot;
        Check.That(inner.Live[slot] == 0);
        if (inner.Count == 1)
        {
            // This node is not the root: LowerRoot removes a root that has only one child.
            Check.That(level > 0);
            inner.Children[0] = _freeInner;
            _freeInner = step.Node;
            RemoveChild(level - 1);
            return;
        }
        // The separator before the child is removed. The first child has none, because the node's lower fence takes
        // that place. For it, the separator after the child is removed.
        var separator = Math.Max(slot, 1);
        _bytes.Free(inner.Separators[separator]);
        CloseSlot((Span<SlabRef>)inner.Separators, separator, inner.Count);
        CloseSlot((Span<uint>)inner.Children, slot, inner.Count);
        CloseSlot((Span<uint>)inner.Live, slot, inner.Count);
        inner.Count--;
        SetHeads(ref inner, step.Low, step.High);

        // A neighbour now covers the range of the removed child. Its fences may share a shorter prefix.
        var wider = Math.Max(slot - 1, 0);
        var low = wider > 0 ? inner.Separators[wider] : step.Low;
        var high = wider + 1 < inner.Count ? inner.Separators[wider + 1] : step.High;
        Widen(inner.Children[wider], level + 1, low, high, atRight: slot > 0);
    }

    /// <summary>
    /// Updates the prefix of a node whose range has grown, and those of its outermost descendants on that side.
    /// </summary>
    private void Widen(uint node, int level, SlabRef low, SlabRef high, bool atRight)
    {
        if (level == _depth)
        {
            SetPrefix(ref _leaves[node], SharedPrefix(low, high));
            return;
        }
        ref var inner = ref _inners[node];
        SetHeads(ref inner, low, high);
        var edge = atRight ? inner.Count - 1 : 0;
        Widen(
            inner.Children[edge],
            level + 1,
            edge > 0 ? inner.Separators[edge] : low,
            edge + 1 < inner.Count ? inner.Separators[edge + 1] : high,
            atRight);
    }

    private void LowerRoot()
    {
        while (_depth > 0 && _inners[_root].Count == 1)
        {
            var only = _inners[_root].Children[0];
            _inners[_root].Children[0] = _freeInner;
            _freeInner = _root;
            _root = only;
            _depth--;
        }
    }

    /// <summary>Removes a slot by shifting the entries after it.</summary>
    private static void CloseSlot<T>(Span<T> row, int slot, int count) => row[(slot + 1)..count].CopyTo(row[slot..]);
}
