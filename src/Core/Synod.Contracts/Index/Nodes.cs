using System.Runtime.CompilerServices;
using Synod.Contracts.Memory;

namespace Synod.Contracts.Index;

[InlineArray(KeyIndex.Fanout)]
internal struct Heads
{
    private ulong _first;
}

[InlineArray(KeyIndex.Fanout)]
internal struct KeyRefs
{
    private SlabRef _first;
}

[InlineArray(KeyIndex.Fanout)]
internal struct Numbers
{
    private uint _first;
}

/// <summary>
/// A leaf: its keys, and the newest version of each. All keys of a node share their first <see cref="PrefixLength"/>
/// bytes, which are the common prefix of its two fences. A head is the eight bytes after that prefix, as a number. Most
/// comparisons therefore read only the node itself. (Prefix truncation and poor man's normalized keys: Graefe and
/// Larson 2001, B-Tree Indexes and CPU Caches.)
/// </summary>
internal struct LeafNode
{
    public int Count;
    public int PrefixLength;

    /// <summary>The neighbours in key order, or 0.</summary>
    public uint Next;
    public uint Previous;

    /// <summary>Bit i is set if key i exists, which means that its newest version is not a deletion.</summary>
    public ulong Live;

    public Heads Heads;
    public KeyRefs Keys;
    public Numbers Newest;
}

/// <summary>
/// An inner node. Child i holds the keys from separator i (inclusive) to separator i + 1 (exclusive). Separator 0 is
/// unused, because the node's lower fence takes its place.
/// </summary>
internal struct InnerNode
{
    public int Count;
    public int PrefixLength;

    /// <summary>
    /// Whether the node lacks a fence, as the root does. Its prefix is then that of its separators, and a key can lie
    /// outside of it. With an empty prefix, keys like <c>/registry/pods/a</c> would all have the same head.
    /// </summary>
    public bool IsAtEdge;

    public Heads Heads;
    public KeyRefs Separators;
    public Numbers Children;

    /// <summary>
    /// The number of existing keys below each child. With these numbers, the keys of a range are counted without
    /// visiting each key.
    /// </summary>
    public Numbers Live;
}

/// <summary>A position in a leaf. The slot can be one past the last key.</summary>
/// <param name="Leaf">The number of the leaf; 0 is the end of the index.</param>
/// <param name="Slot">The slot in the leaf.</param>
/// <param name="Found">Whether the requested key is at this position.</param>
internal readonly record struct KeyPosition(uint Leaf, int Slot, bool Found);
