using System.Text;
using Synod.Contracts;
using Synod.ZooKeeper.Protocol;
using Synod.ZooKeeper.Tree;

namespace Synod.ZooKeeper;

/// <summary>Gets one node. It must not use the tree.</summary>
internal delegate void NodeSizeVisitor(ReadOnlySpan<byte> path, int dataBytes, bool hasChildren);

/// <summary>
/// Visits the sizes of the nodes, slice by slice and in no order. A node that exists all the time is visited once.
/// </summary>
/// <param name="subtrees">The paths of the subtrees that the caller may read.</param>
/// <param name="prefix">Only nodes count whose path, followed by a slash, begins with it.</param>
/// <param name="isRoot">Whether no ACL counts. Otherwise it visits only what any client finds.</param>
/// <param name="visit">Gets the nodes.</param>
internal sealed class TreeSizes(IEnumerable<string> subtrees, byte[] prefix, bool isRoot, NodeSizeVisitor visit)
{
    /// <summary>The outermost comes first.</summary>
    private readonly byte[][] _subtrees = [.. subtrees.Select(Encoding.UTF8.GetBytes).OrderBy(static p => p.Length)];

    private int _place;

    /// <summary>
    /// Whether an ACL protects a node at, above or below the prefix. Only nodes count whose names the caller can list.
    /// Otherwise it could guess the names below a protected node, letter by letter.
    /// </summary>
    public bool HasSkipped { get; private set; }

    /// <summary>Call it in a query of the group. Returns whether the walk has ended.</summary>
    public bool Step(IStateMachine state, int steps)
    {
        var nodes = ((TreeState)state).Nodes;
        for (; _place < nodes.PlacesEnd && steps-- > 0; _place++)
        {
            var node = nodes.At(_place);
            if (node.IsNone)
            {
                continue;
            }
            var path = node.Path.Span;
            var isWanted = IsWanted(path);
            if (!(isWanted || Paths.IsWithin(prefix, path)) || SubtreeOf(path) is not { } subtree
                || !IsListed(nodes, _place, subtree, ref steps))
            {
                continue;
            }
            if (!MayRead(node))
            {
                HasSkipped = true;
            }
            else if (isWanted)
            {
                visit(path, node.Peek(out _), node.Large is { Children: > 0 });
            }
        }
        return _place >= nodes.PlacesEnd;
    }

    private bool MayRead(StoredNode node)
    {
        node.Peek(out var acl);
        return Acls.Allows(acl, Permissions.Read, new Identities([], isRoot));
    }

    /// <summary>Whether the caller may read the ancestors in the subtree, and so can learn its name.</summary>
    private bool IsListed(NodeTable nodes, int place, byte[] subtree, ref int steps)
    {
        for (; !isRoot && nodes.At(place).Path.Length > subtree.Length; steps--)
        {
            place = nodes.ParentAt(place);
            if (!MayRead(nodes.At(place)))
            {
                return false;
            }
        }
        return true;
    }

    private bool IsWanted(ReadOnlySpan<byte> path) => !Paths.IsBuiltIn(path)
        && (path.StartsWith(prefix) || (prefix is [.., Paths.Separator] && path.SequenceEqual(prefix.AsSpan(..^1))));

    private byte[]? SubtreeOf(ReadOnlySpan<byte> path)
    {
        foreach (var subtree in _subtrees)
        {
            if (Paths.IsWithin(path, subtree))
            {
                return subtree;
            }
        }
        return null;
    }
}
