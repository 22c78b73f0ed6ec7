using System.Buffers.Binary;

namespace Synod.Storage.Bolt;

/// <summary>
/// Builds a B+ tree from elements in the order of their keys. Each page is written as soon as it is full, so the memory
/// does not depend on the size of the tree.
/// </summary>
internal sealed class TreeBuilder(PageStream pages)
{
    private readonly record struct Child(byte[] FirstKey, ulong Page);

    private sealed class Branch
    {
        public readonly List<Child> Children = [];
        public long Bytes = BoltFormat.PageHeaderBytes;
    }

    /// <summary>The unfinished branch of each level. The first level is the one above the leaves.</summary>
    private readonly List<Branch> _levels = [];

    /// <summary>The unfinished leaf.</summary>
    public LeafBuilder Leaf { get; } = new(pages.IsMeasuring);

    /// <summary>Whether all elements so far fit into one leaf.</summary>
    public bool IsOneLeaf => _levels.Count == 0;

    /// <summary>Adds an element whose key is greater than all earlier ones.</summary>
    /// <returns>The memory for the value; empty if the writer only measures.</returns>
    public Span<byte> Add(uint flags, ReadOnlySpan<byte> key, int valueBytes)
    {
        if (Leaf.Count > 0 && !Leaf.HasRoomFor(key.Length + valueBytes))
        {
            EndLeaf();
        }
        return Leaf.Add(flags, key, valueBytes);
    }

    /// <summary>Writes the unfinished pages.</summary>
    /// <returns>The root page.</returns>
    public ulong End()
    {
        EndLeaf();
        for (var level = 0; level < _levels.Count - 1; level++)
        {
            EndBranch(level);
        }
        var top = _levels[^1].Children;
        var root = top.Count == 1 ? top[0].Page : Write(_levels[^1]);
        _levels.Clear();
        return root;
    }

    private void EndLeaf()
    {
        var key = Leaf.FirstKey;
        var body = pages.Add(BoltFormat.LeafPage, Leaf.Count, Leaf.Bytes, out var id);
        Leaf.MoveTo(body);
        AddChild(0, new Child(key, id));
    }

    private void AddChild(int level, Child child)
    {
        if (level == _levels.Count)
        {
            _levels.Add(new Branch());
        }
        var branch = _levels[level];
        var bytes = BoltFormat.ElementBytes + child.FirstKey.Length;
        if (branch.Children.Count > 2 && branch.Bytes + bytes > BoltFormat.PageBytes)
        {
            // The last child moves to the next branch. Otherwise that branch could end with a single child. If a branch
            // below the root has only one child, bbolt panics on a delete.
            var last = branch.Children[^1];
            branch.Children.RemoveAt(branch.Children.Count - 1);
            branch.Bytes -= BoltFormat.ElementBytes + last.FirstKey.Length;
            EndBranch(level);
            AddChild(level, last);
        }
        branch.Children.Add(child);
        branch.Bytes += bytes;
    }

    private void EndBranch(int level)
    {
        var branch = _levels[level];
        var key = branch.Children[0].FirstKey;
        AddChild(level + 1, new Child(key, Write(branch)));
    }

    private ulong Write(Branch branch)
    {
        var body = pages.Add(BoltFormat.BranchPage, branch.Children.Count, branch.Bytes, out var id);
        if (!pages.IsMeasuring)
        {
            var at = branch.Children.Count * BoltFormat.ElementBytes;
            for (var i = 0; i < branch.Children.Count; i++)
            {
                var (key, page) = branch.Children[i];
                var start = i * BoltFormat.ElementBytes;
                BinaryPrimitives.WriteUInt32LittleEndian(body[start..], (uint)(at - start)); // Relative to start.
                BinaryPrimitives.WriteUInt32LittleEndian(body[(start + 4)..], (uint)key.Length);
                BinaryPrimitives.WriteUInt64LittleEndian(body[(start + 8)..], page);
                key.CopyTo(body[at..]);
                at += key.Length;
            }
        }
        branch.Children.Clear();
        branch.Bytes = BoltFormat.PageHeaderBytes;
        return id;
    }
}
