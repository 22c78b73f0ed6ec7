using System.Runtime.CompilerServices;
using Synod.Contracts;
using Synod.Contracts.Memory;
using Synod.Paxos;
using Synod.Registers.Contents;
using Synod.Registers.Repair;
using Synod.Registers.Scans;

namespace Synod.Registers.Storage;

/// <summary>
/// The digests of a table's accepted registers for each <see cref="HashRange"/>. A digest is the sum of one term for
/// each key and its ballot. It depends neither on the order of changes nor on the shape of the tree.
/// </summary>
/// <remarks>The tree is not stored; recovery builds it with the table. The terms are part of the wire format.</remarks>
internal sealed class DigestTree(StructTable<RegisterEntry> entries, ByteSlabs bytes)
{
    /// <summary>A range with more registers is divided, unless it has <see cref="HashRange.DepthMax"/>.</summary>
    public const int ListMax = 32;

    /// <summary>The parts of a range with so few registers become one list again.</summary>
    private const int JoinAt = ListMax / 2;
    private const int NodeChunkLog = 6;

    private readonly StructTable<Node> _nodes = new(NodeChunkLog);
    private Slot _root;
    private long _nodeCount;

    /// <summary>The first free node, or 0. The first slot of a free node holds the next one.</summary>
    private uint _free;

    public long Bytes => _nodeCount * Unsafe.SizeOf<Node>();

    /// <summary>The digests and registers that were read for comparisons.</summary>
    public long Examined { get; private set; }

    /// <summary>Takes a change of an entry's accepted ballot. The entry must already have the new one.</summary>
    public void Update(uint number, ReadOnlySpan<byte> key, Ballot before)
    {
        var after = entries[number].Accepted;
        if (after == before)
        {
            return;
        }
        var hash = KeyHash.Of(key);
        var change = unchecked(TermOf(hash, after) - TermOf(hash, before));
        var growth = before.IsNone ? 1 : after.IsNone ? -1 : 0;
        ref var slot = ref _root;
        var depth = 0;
        while (true)
        {
            if (growth < 0 && slot.IsDivided && slot.Count <= JoinAt)
            {
                (slot.First, slot.IsDivided) = (Join(slot, tail: 0), false);
            }
            slot.Digest = unchecked(slot.Digest + change);
            slot.Count += growth;
            if (!slot.IsDivided)
            {
                break;
            }
            slot = ref _nodes[slot.First][HashRange.PartOf(hash, depth++)];
        }
        if (growth > 0)
        {
            (entries[number].Next, slot.First) = (slot.First, number);
            DivideIfLong(ref slot, depth);
        }
        else if (growth < 0)
        {
            LinkTo(ref slot.First, number) = entries[number].Next;
        }
    }

    /// <summary>The digests of the parts of a range.</summary>
    public ulong[] DigestsOf(HashRange range)
    {
        var digests = new ulong[HashRange.Parts];
        var slot = Find(range);
        if (slot.IsDivided)
        {
            Examined += digests.Length;
            for (var part = 0; part < digests.Length; part++)
            {
                digests[part] = _nodes[slot.First][part].Digest;
            }
            return digests;
        }
        foreach (var (entry, hash) in ListOf(slot, range))
        {
            ref var digest = ref digests[HashRange.PartOf(hash, range.Depth)];
            digest = unchecked(digest + TermOf(hash, entry.Accepted));
        }
        return digests;
    }

    /// <summary>Adds the registers of a range to a list. Returns false if they are divided, or too many.</summary>
    public bool TryList(HashRange range, List<ScanEntry> list)
    {
        var slot = Find(range);
        if (slot.IsDivided || slot.Count > ListMax)
        {
            return false;
        }
        foreach (var (entry, _) in ListOf(slot, range))
        {
            list.Add(ScanEntry.Of(bytes[entry.Key], entry.Accepted, bytes[entry.Value]));
        }
        return true;
    }

    private static ulong TermOf(ulong hash, Ballot accepted) => accepted.IsNone ? 0 : SplitMix64.Mix(
        SplitMix64.Mix(hash ^ accepted.Round) ^ ((ulong)accepted.Node.Number << 32) ^ accepted.Incarnation);

    /// <summary>The slot of a range, or the list that contains the range.</summary>
    private Slot Find(HashRange range)
    {
        var slot = _root;
        for (var depth = 0; depth < range.Depth && slot.IsDivided; depth++)
        {
            slot = _nodes[slot.First][HashRange.PartOf(range.First, depth)];
        }
        return slot;
    }

    private IEnumerable<(RegisterEntry Entry, ulong Hash)> ListOf(Slot slot, HashRange range)
    {
        for (var number = slot.First; number != 0; number = entries[number].Next)
        {
            Examined++;
            var hash = KeyHash.Of(bytes[entries[number].Key]);
            if (range.Contains(hash))
            {
                yield return (entries[number], hash);
            }
        }
    }

    private ref uint LinkTo(ref uint first, uint number)
    {
        ref var link = ref first;
        while (link != number)
        {
            Check.That(link != 0);
            link = ref entries[link].Next;
        }
        return ref link;
    }

    private void DivideIfLong(ref Slot slot, int depth)
    {
        if (slot.Count <= ListMax || depth == HashRange.DepthMax)
        {
            return;
        }
        var number = slot.First;
        (slot.First, slot.IsDivided) = (_free == 0 ? _nodes.Add() : _free, true);
        ref var node = ref _nodes[slot.First];
        (_free, node) = (node[0].First, default);
        _nodeCount++;
        while (number != 0)
        {
            ref var entry = ref entries[number];
            var hash = KeyHash.Of(bytes[entry.Key]);
            ref var part = ref node[HashRange.PartOf(hash, depth)];
            part.Digest = unchecked(part.Digest + TermOf(hash, entry.Accepted));
            part.Count++;
            (entry.Next, part.First, number) = (part.First, number, entry.Next);
        }
        foreach (ref var part in node)
        {
            DivideIfLong(ref part, depth + 1);
        }
    }

    /// <summary>Frees the nodes below a slot. Returns the list of its registers, followed by another list.</summary>
    private uint Join(Slot slot, uint tail)
    {
        if (!slot.IsDivided)
        {
            LinkTo(ref slot.First, 0) = tail;
            return slot.First;
        }
        foreach (var part in _nodes[slot.First])
        {
            tail = Join(part, tail);
        }
        (_nodes[slot.First][0].First, _free) = (_free, slot.First);
        _nodeCount--;
        return tail;
    }

    private struct Slot
    {
        public ulong Digest;

        /// <summary>The node with the parts if the range is divided; otherwise its first entry, or 0.</summary>
        public uint First;

        /// <summary>Negative if the range is divided. A separate flag would add 8 bytes to each slot.</summary>
        private int _count;

        public int Count
        {
            readonly get => _count & int.MaxValue;
            set => _count = (_count & int.MinValue) | value;
        }

        public bool IsDivided
        {
            readonly get => _count < 0;
            set => _count = Count | (value ? int.MinValue : 0);
        }
    }

    [InlineArray(HashRange.Parts)]
    private struct Node
    {
        private Slot _first;
    }
}
