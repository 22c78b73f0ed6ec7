using System.Text;
using Synod.Contracts;
using Synod.ZooKeeper.Protocol;
using Synod.ZooKeeper.Tree;

namespace Synod.ZooKeeper;

/// <summary>A node, for display.</summary>
/// <param name="Path">Its path.</param>
/// <param name="Kind">One of <c>persistent</c>, <c>ephemeral</c>, <c>container</c> and <c>ttl</c>.</param>
/// <param name="Start">The first bytes of its data; null if its ACL protects them.</param>
/// <param name="Bytes">The length of its data.</param>
/// <param name="Version">The version of its data.</param>
/// <param name="Children">The number of its children.</param>
internal sealed record ListedNode(
    string Path, string Kind, ReadOnlyMemory<byte>? Start, int Bytes, int Version, int Children);

/// <summary>Reads the tree for display. Call it in a query of the group.</summary>
internal static class TreeListing
{
    /// <summary>The name of the group.</summary>
    public const string GroupName = TreeState.Name;

    private const int StartBytesMax = 200;

    /// <summary>Whether this is the state of the tree's group.</summary>
    public static bool IsTree(IStateMachine state) => state is TreeState;

    /// <summary>Lists children in the order of their paths.</summary>
    /// <param name="state">The state of the group.</param>
    /// <param name="prefix">The start of their paths. Its last slash ends the path of their parent.</param>
    /// <param name="from">No listed path is before this one.</param>
    /// <param name="count">The most nodes.</param>
    /// <param name="isRoot">Whether no ACL counts. Otherwise the list shows only what any client may read.</param>
    /// <returns>Null if the state is no tree.</returns>
    public static IReadOnlyList<ListedNode>? Of(IStateMachine state, string prefix, string from, int count, bool isRoot)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        if (state is not TreeState { Nodes: var nodes })
        {
            return null;
        }
        var start = Encoding.UTF8.GetBytes(prefix.StartsWith('/') ? prefix : $"/{prefix}");
        var first = Encoding.UTF8.GetBytes(from);
        return nodes.Find(Paths.ParentOf(start)) is not { } parent || !MayRead(parent, isRoot) ? [] :
        [
            .. nodes.ChildrenOf(parent)
                .Where(path => path.Span.StartsWith(start) && path.Span.SequenceCompareTo(first) >= 0)
                .Order(Comparer<ReadOnlyMemory<byte>>.Create(static (a, b) => a.Span.SequenceCompareTo(b.Span)))
                .Take(count).Select(path => Describe(nodes.Find(path.Span)!, isRoot, StartBytesMax)),
        ];
    }

    /// <summary>Like <see cref="Of"/>, but lists only the node at a path, with all its data.</summary>
    public static IReadOnlyList<ListedNode>? At(IStateMachine state, string path, bool isRoot)
    {
        if (state is not TreeState { Nodes: var nodes })
        {
            return null;
        }
        return nodes.Find(Encoding.UTF8.GetBytes(path)) is { } node ? [Describe(node, isRoot, int.MaxValue)] : [];
    }

    private static bool MayRead(Znode node, bool isRoot) =>
        Acls.Allows(node.Acl, Permissions.Read, new Identities([], isRoot));

    private static ListedNode Describe(Znode node, bool isRoot, int bytesMax)
    {
        ReadOnlyMemory<byte> data = node.Data;
        return new ListedNode(
            Encoding.UTF8.GetString(node.Path), node.Kind.ToString().ToLowerInvariant(),
            MayRead(node, isRoot) ? data[..Math.Min(data.Length, bytesMax)] : default(ReadOnlyMemory<byte>?),
            data.Length, node.Version, node.Children);
    }
}
