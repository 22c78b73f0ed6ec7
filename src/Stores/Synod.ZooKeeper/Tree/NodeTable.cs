using System.Runtime.InteropServices;
using Synod.Contracts.Messages;

namespace Synod.ZooKeeper.Tree;

/// <summary>
/// The nodes by their paths, and all that follows from them: children, ephemerals, size and checksum.
/// </summary>
internal sealed class NodeTable
{
    /// <summary>No node has this place, so an empty link is zero.</summary>
    private const int None = 0;

    private const int SharedAclsMax = 256;
    private const int SharedAclBytesMax = 4096;

    private static readonly Comparer<(long Key, byte[] Path)> s_order = Comparer<(long Key, byte[] Path)>.Create(
        static (a, b) => a.Key != b.Key ? a.Key.CompareTo(b.Key) : a.Path.AsSpan().SequenceCompareTo(b.Path));

    private readonly HashSet<int>.AlternateLookup<ReadOnlySpan<byte>> _places;
    private readonly HashSet<byte[]>.AlternateLookup<ReadOnlySpan<byte>> _acls;
    private readonly List<StoredNode> _nodes = [default];
    private readonly List<Links> _links = [default];
    private readonly Stack<int> _free = [];
    private readonly ByteWriter _record = new();
    private readonly SortedSet<(long Key, byte[] Path)> _ephemerals = new(s_order);
    private readonly SortedSet<(long Key, byte[] Path)> _expiring = new(s_order);
    private readonly Dictionary<long, int> _ephemeralCounts = [];

    public NodeTable(BytesComparer comparer)
    {
        _places = new HashSet<int>(new PlaceComparer(_nodes, comparer)).GetAlternateLookup<ReadOnlySpan<byte>>();
        _acls = new HashSet<byte[]>(comparer).GetAlternateLookup<ReadOnlySpan<byte>>();
    }

    public int Count => _places.Set.Count;

    /// <summary>The number after the last place.</summary>
    public int PlacesEnd => _nodes.Count;

    public int Ephemerals => _ephemerals.Count;

    public long Bytes { get; private set; }

    /// <summary>The bytes of paths and data only.</summary>
    public long ContentBytes { get; private set; }

    /// <summary>The ephemeral nodes, in the order of their sessions.</summary>
    public IEnumerable<(long Session, byte[] Path)> AllEphemerals => _ephemerals;

    public ulong Sum { get; private set; }

    /// <summary>A very long path counts several times, because a deletion looks for watches at each ancestor.</summary>
    public static int WeightOf(ReadOnlySpan<byte> path) =>
        1 + (int)Math.Min(path.Length * (path.Count(Paths.Separator) + 16L) / 32_768, short.MaxValue);

    public Znode? Find(ReadOnlySpan<byte> path) =>
        _places.TryGetValue(path, out var place) ? _nodes[place].Read(this) : null;

    /// <summary>Like <see cref="Find"/>, but null for a short leaf, which would have to be unpacked.</summary>
    public Znode? FindLarge(ReadOnlySpan<byte> path) =>
        _places.TryGetValue(path, out var place) ? _nodes[place].Large : null;

    /// <summary>A node keeps its place until it is deleted. A place can be empty.</summary>
    public StoredNode At(int place) => _nodes[place];

    public int ParentAt(int place) => _links[place].Parent;

    /// <summary>All nodes as they are now, with gaps.</summary>
    public StoredNode[] Copy() => [.. _nodes];

    /// <summary>The paths of the children.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> ChildrenOf(Znode parent)
    {
        for (var place = _links[PlaceOf(parent.Path)].FirstChild; place != None; place = _links[place].Next)
        {
            yield return _nodes[place].Path;
        }
    }

    /// <summary>The children as they are now, in the same order.</summary>
    public StoredNode[] CopyChildrenOf(Znode parent)
    {
        var children = new StoredNode[parent.Children];
        for (var (i, place) = (0, _links[PlaceOf(parent.Path)].FirstChild); place != None; place = _links[place].Next)
        {
            children[i++] = _nodes[place];
        }
        return children;
    }

    public int DescendantsOf(Znode node) => _links[PlaceOf(node.Path)].Descendants;

    public IEnumerable<byte[]> EphemeralsOf(long session) =>
        _ephemerals.GetViewBetween((session, []), (session, [byte.MaxValue])).Select(static entry => entry.Path);

    /// <summary>The sum of <see cref="WeightOf"/> over the ephemeral nodes of a session.</summary>
    public int CountEphemeralsOf(long session) => _ephemeralCounts.GetValueOrDefault(session);

    /// <summary>A container or a node with a TTL that a sweep at this time deletes; null if there is none.</summary>
    public Znode? FirstExpired(long time) =>
        _expiring.Count > 0 && _expiring.Min is var (after, path) && after < time ? Find(path) : null;

    /// <summary>Copies an ACL. Most trees have few different ones, so their nodes share the copies.</summary>
    public byte[] Share(ReadOnlySpan<byte> acl)
    {
        if (!_acls.TryGetValue(acl, out var shared) && (shared = acl.ToArray()).Length <= SharedAclBytesMax)
        {
            if (_acls.Set.Count == SharedAclsMax)
            {
                _acls.Set.Clear();
            }
            _acls.Set.Add(shared);
        }
        return shared;
    }

    /// <summary>Adds, replaces or removes a node. The caller replaces its parent too.</summary>
    public void Put(Znode? before, Znode? after)
    {
        if (before is null)
        {
            Link(Add(after!));
            return;
        }
        var place = PlaceOf(before.Path);
        Account(before, -1);
        if (after is not null)
        {
            _nodes[place] = new StoredNode(after, _record);
            Account(after, 1);
            return;
        }
        Unlink(place);
        _places.Set.Remove(place);
        _nodes[place] = default;
        _free.Push(place);
    }

    /// <summary>Adds a node whose parent can come later. Call <see cref="TryLinkAll"/> after the last one.</summary>
    public bool TryLoad(Znode node) => Paths.IsValid(node.Path) && node.Kind <= NodeKind.Ttl
        && (node.Kind == NodeKind.Persistent || !Paths.IsBuiltIn(node.Path))
        && (node.Kind != NodeKind.Ephemeral || node.Children == 0)
        && Find(node.Path) is null && Add(node) != None;

    /// <summary>Returns false unless the loaded nodes are a tree, and their counts of children are right.</summary>
    public bool TryLinkAll()
    {
        var children = new int[_nodes.Count];
        for (var place = 1; place < _nodes.Count; place++)
        {
            if (!_places.TryGetValue(Paths.ParentOf(_nodes[place].Path.Span), out var parent))
            {
                return false;
            }
            _links[place] = new Links { Parent = parent == place ? None : parent };
            children[_links[place].Parent]++;
        }
        for (var place = 1; place < _nodes.Count; place++)
        {
            if (_nodes[place].Read(this).Children != children[place])
            {
                return false;
            }
            Link(place);
        }
        return children[None] == 1;
    }

    private int PlaceOf(ReadOnlySpan<byte> path) =>
        _places.TryGetValue(path, out var place) ? place : throw new KeyNotFoundException("The node does not exist.");

    private int Add(Znode node)
    {
        if (!_free.TryPop(out var place))
        {
            place = _nodes.Count;
            _nodes.Add(default);
            _links.Add(default);
        }
        _nodes[place] = new StoredNode(node, _record);
        _places.Set.Add(place);
        Account(node, 1);
        return place;
    }

    private void Link(int place)
    {
        var path = _nodes[place].Path.Span;
        if (Paths.IsRoot(path))
        {
            return;
        }
        var links = CollectionsMarshal.AsSpan(_links);
        var parent = links[place].Parent = PlaceOf(Paths.ParentOf(path));
        var next = links[place].Next = links[parent].FirstChild;
        links[next].Previous = links[parent].FirstChild = place;
        CountDescendant(parent, 1);
    }

    private void Unlink(int place)
    {
        var links = CollectionsMarshal.AsSpan(_links);
        var gone = links[place];
        (gone.Previous == None ? ref links[gone.Parent].FirstChild : ref links[gone.Previous].Next) = gone.Next;
        links[gone.Next].Previous = gone.Previous;
        links[place] = default;
        CountDescendant(gone.Parent, -1);
    }

    private void CountDescendant(int parent, int change)
    {
        for (var links = CollectionsMarshal.AsSpan(_links); parent != None; parent = links[parent].Parent)
        {
            links[parent].Descendants += change;
        }
    }

    private void Account(Znode node, int sign)
    {
        Bytes += sign * node.Bytes;
        ContentBytes += sign * (node.Path.Length + (node.Data?.Length ?? 0));
        Sum += (ulong)sign * node.Sum;
        var (set, key) = node.Kind == NodeKind.Ephemeral ? (_ephemerals, node.Owner) : (_expiring, node.SweptAfter);
        if (key is not null)
        {
            _ = sign > 0 ? set.Add((key.Value, node.Path)) : set.Remove((key.Value, node.Path));
        }
        if (node.Kind == NodeKind.Ephemeral && (CollectionsMarshal.GetValueRefOrAddDefault(
            _ephemeralCounts, node.Owner, out _) += sign * WeightOf(node.Path)) == 0)
        {
            _ephemeralCounts.Remove(node.Owner);
        }
    }

    private struct Links
    {
        public int Parent;
        public int FirstChild;
        public int Next;
        public int Previous;
        public int Descendants;
    }

    /// <summary>Finds places by the paths of their nodes, so that the set holds no paths.</summary>
    private sealed class PlaceComparer(List<StoredNode> nodes, BytesComparer paths)
        : IEqualityComparer<int>, IAlternateEqualityComparer<ReadOnlySpan<byte>, int>
    {
        public bool Equals(int x, int y) => x == y;

        public bool Equals(ReadOnlySpan<byte> alternate, int other) => alternate.SequenceEqual(nodes[other].Path.Span);

        public int GetHashCode(int obj) => paths.GetHashCode(nodes[obj].Path.Span);

        public int GetHashCode(ReadOnlySpan<byte> alternate) => paths.GetHashCode(alternate);

        public int Create(ReadOnlySpan<byte> alternate) => throw new NotSupportedException("A path alone has no place.");
    }
}
