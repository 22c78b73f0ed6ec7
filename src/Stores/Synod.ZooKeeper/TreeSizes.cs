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

    /// <summary>Whether an ACL has hidden a node of the subtrees.</summary>
    public bool HasSkipped { get; private set; }

    /// <summary>Call it in a query of the group. Returns whether the walk has ended.</summary>
    public bool Step(IStateMachine state, int steps)
    {
        var nodes = ((TreeState)state).Nodes;
        for (; _place < nodes.PlacesEnd && steps-- > 0; _place++)
        {
            var node = nodes.At(_place);
            if (node.IsNone || !IsWanted(node.Path.Span) || SubtreeOf(node.Path.Span) is not { } subtree)
            {
                continue;
            }
            if (isRoot || IsOpen(nodes, _place, subtree, ref steps))
            {
                visit(node.Path.Span, node.Peek(out _), node.Large is { Children: > 0 });
            }
            else
            {
                HasSkipped = true;
            }
        }
        return _place >= nodes.PlacesEnd;
    }

    /// <summary>Whether anyone may read the node, and its ancestors in the subtree, which list its name.</summary>
    private static bool IsOpen(NodeTable nodes, int place, byte[] subtree, ref int steps)
    {
        for (; ; place = nodes.ParentAt(place), steps--)
        {
            var node = nodes.At(place);
            node.Peek(out var acl);
            if (!Acls.Allows(acl, Permissions.Read, new Identities([], isRoot: false)))
            {
                return false;
            }
            if (node.Path.Length == subtree.Length)
            {
                return true;
            }
        }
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
