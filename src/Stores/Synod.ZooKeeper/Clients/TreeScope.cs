using System.Text;
using Synod.ZooKeeper.Protocol;
using Synod.ZooKeeper.Tree;

namespace Synod.ZooKeeper.Clients;

/// <summary>
/// The subtrees that the user of a connection may read and change. Clients look for the ancestors of their root and
/// create them, so those are allowed as far as that cannot harm a neighbour. An object never changes.
/// </summary>
internal sealed class TreeScope
{
    private readonly byte[][] _readable;
    private readonly byte[][] _writable;
    private readonly bool _isWhole;

    /// <param name="readable">The paths of subtrees.</param>
    /// <param name="writable">Likewise. A change also needs the right to read.</param>
    public TreeScope(IEnumerable<string> readable, IEnumerable<string> writable)
    {
        _readable = [.. readable.Select(Encoding.UTF8.GetBytes)];
        _writable = [.. writable.Select(Encoding.UTF8.GetBytes)];
        _isWhole = IsIn(_readable, Paths.Root) && IsIn(_writable, Paths.Root);
    }

    public static TreeScope Whole { get; } = new(["/"], ["/"]);

    /// <summary>What is allowed somewhere in the tree.</summary>
    public TreeAccess Access => _readable.Length == 0 ? TreeAccess.None
        : _writable.Length == 0 ? TreeAccess.Read : TreeAccess.Write;

    /// <summary>Curator reads the list of servers by itself.</summary>
    public bool MayRead(ReadOnlySpan<byte> path) => IsIn(_readable, path) || path.SequenceEqual(Paths.Config);

    /// <summary>Whether the client may learn that a node exists, and its Stat.</summary>
    public bool MaySee(ReadOnlySpan<byte> path) => MayRead(path) || IsAbove(_readable, path);

    /// <summary>The index of the first part of a write that is not allowed; null if all are.</summary>
    public int? RefusedPartOf(OpCode op, ReadOnlySpan<byte> body)
    {
        if (_isWhole)
        {
            return null;
        }
        var reader = new JuteReader(body);
        if (op != OpCode.Multi)
        {
            return Allows(Write.Read(op, ref reader, copiesData: false)) ? null : 0;
        }
        for (var part = 0; Frames.TryReadPart(ref reader, out op); part++)
        {
            if (!Allows(Write.Read(op, ref reader, copiesData: false)))
            {
                return part;
            }
        }
        return null;
    }

    private static bool IsIn(byte[][] roots, ReadOnlySpan<byte> path)
    {
        foreach (var root in roots)
        {
            if (Paths.IsWithin(path, root))
            {
                return true;
            }
        }
        return false;
    }

    private static bool IsAbove(byte[][] roots, ReadOnlySpan<byte> path)
    {
        foreach (var root in roots)
        {
            if (!path.IsEmpty && Paths.IsWithin(root, path))
            {
                return true;
            }
        }
        return false;
    }

    /// <summary>With data, an ACL or an end of its own, an ancestor could harm the other users below it.</summary>
    private static bool IsPlain(scoped Write create) => create.Op.IsCreate() && !create.HasData
        && create.Mode is CreateMode.Persistent or CreateMode.Container && Acls.IsOpen(create.Acl);

    private bool Allows(scoped Write write)
    {
        if (write.Op == OpCode.Check)
        {
            return MayRead(write.Path);
        }
        // A sequential create of /shop would make /shop0000000001, which is a neighbour.
        var path = write.IsSequential && Paths.HasParent(write.Path) ? Paths.ParentOf(write.Path) : write.Path;
        return (IsIn(_writable, path) && IsIn(_readable, path))
            || (IsPlain(write) && IsAbove(_writable, path) && MaySee(path));
    }
}
