using Synod.ZooKeeper.Protocol;
using Synod.ZooKeeper.Tree;

namespace Synod.ZooKeeper.Clients;

[Flags]
internal enum WatchKinds
{
    None = 0,

    /// <summary>Fires once, when the node is created, changed or deleted.</summary>
    Data = 1,

    /// <summary>Fires once, when a child or the node itself is created or deleted.</summary>
    Children = 2,
    Persistent = 4,
    Recursive = 8,
    Any = 15,

    /// <summary>The kinds in ZooKeeper's table of data watches, which its four-letter words list.</summary>
    OnData = Data | Persistent | Recursive,

    /// <summary>The kinds in its table of child watches.</summary>
    OnChildren = Children | Persistent | Recursive,
}

/// <summary>The watches of all connections of this member. One change gives a connection one event.</summary>
internal sealed class WatchTable(BytesComparer comparer, Func<long> bytesMax)
{
    /// <summary>
    /// A multi has an event for each part and persistent watch. Above this number, each connection gets one more event
    /// of that zxid, and is closed instead of a second one. Its session stays, and its client restores its watches.
    /// </summary>
    public const int EventsPerZxidMax = 1_000_000;

    /// <summary>The entries for one connection and path, if no other connection watches that path.</summary>
    private const int OverheadBytes = 384;

    private readonly Dictionary<byte[], Watched>.AlternateLookup<ReadOnlySpan<byte>> _byPath =
        new Dictionary<byte[], Watched>(comparer).GetAlternateLookup<ReadOnlySpan<byte>>();

    private readonly Dictionary<ClientHandler, HashSet<Watched>> _byClient = [];
    private readonly List<ClientHandler> _receivers = [];
    private readonly HashSet<ClientHandler> _notified = [];
    private readonly HashSet<ClientHandler> _notifiedAboveLimit = [];
    private (long Zxid, int Events) _fired;
    private int _recursive;

    /// <summary>See <see cref="EventsPerZxidMax"/>.</summary>
    public int EventsMax { get; init; } = EventsPerZxidMax;

    /// <summary>The pairs of a connection and a path.</summary>
    public int Count { get; private set; }

    /// <summary>The number that ZooKeeper reports: a pair counts once for the data and once for the children.</summary>
    public int CountByTable { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>The paths whose data are watched, each with its connections.</summary>
    public IEnumerable<(byte[] Path, IEnumerable<ClientHandler> Clients)> DataWatchesByPath =>
        _byPath.Dictionary.Values.Select(static watched => (watched.Path, Clients: watched.Clients
                .Where(static each => (each.Value & WatchKinds.OnData) != 0).Select(static each => each.Key)))
            .Where(static each => each.Clients.Any());

    /// <summary>The connections that watch data, each with its paths.</summary>
    public IEnumerable<(ClientHandler Client, IEnumerable<byte[]> Paths)> DataWatchesByClient =>
        _byClient.Select(static each => (Client: each.Key, Paths: each.Value
                .Where(watched => (watched.Clients[each.Key] & WatchKinds.OnData) != 0)
                .Select(static watched => watched.Path)))
            .Where(static each => each.Paths.Any());

    public WatchKinds KindsOf(ClientHandler client, ReadOnlySpan<byte> path) =>
        _byPath.TryGetValue(path, out var watched) ? watched.Clients.GetValueOrDefault(client) : WatchKinds.None;

    /// <summary>Returns false if there is no memory for the watch.</summary>
    public bool TryAdd(ClientHandler client, ReadOnlySpan<byte> path, WatchKinds kind)
    {
        var before = KindsOf(client, path);
        if (before == WatchKinds.None && Bytes + OverheadBytes + path.Length > bytesMax())
        {
            return false;
        }
        if (!_byPath.TryGetValue(path, out var watched))
        {
            watched = new Watched(path.ToArray());
            _byPath.Dictionary.Add(watched.Path, watched);
        }
        Set(client, watched, before | kind);
        return true;
    }

    public void Remove(ClientHandler client, ReadOnlySpan<byte> path, WatchKinds kinds)
    {
        if (KindsOf(client, path) is not WatchKinds.None and var before)
        {
            Set(client, _byPath[path], before & ~kinds);
        }
    }

    public void RemoveAll(ClientHandler client)
    {
        foreach (var watched in _byClient.GetValueOrDefault(client) ?? [])
        {
            Set(client, watched, WatchKinds.None);
        }
        _byClient.Remove(client);
    }

    /// <summary>The most events of a change for watches that stay. The others fire only once in a multi.</summary>
    public long CountLasting(ReadOnlySpan<byte> path, bool changesParent)
    {
        var count = 0L;
        for (var level = 0; level < 2 || _recursive > 0; level++, path = Paths.ParentOf(path))
        {
            if (_byPath.TryGetValue(path, out var watched))
            {
                count += watched.Recursive + (level == 0 || (level == 1 && changesParent) ? watched.Persistent : 0);
            }
            if (!Paths.HasParent(path) || Paths.IsRoot(path))
            {
                break;
            }
        }
        return count;
    }

    /// <returns>The number of connections that watch this change.</returns>
    public int Fire(EventType type, Znode node, long zxid)
    {
        if (_fired.Zxid != zxid)
        {
            _fired = (zxid, 0);
            _notifiedAboveLimit.Clear();
        }
        if (Count == 0)
        {
            return 0;
        }
        var once = type switch
        {
            EventType.Deleted => WatchKinds.Data | WatchKinds.Children,
            EventType.ChildrenChanged => WatchKinds.Children,
            _ => WatchKinds.Data,
        };
        var recursive = type == EventType.ChildrenChanged ? WatchKinds.None : WatchKinds.Recursive;
        ReadOnlySpan<byte> path = node.Path;
        Collect(path, once, WatchKinds.Persistent | recursive);
        while (recursive != WatchKinds.None && _recursive > 0 && !Paths.IsRoot(path))
        {
            Collect(path = Paths.ParentOf(path), WatchKinds.None, recursive);
        }
        foreach (var client in _receivers)
        {
            _notified.Remove(client);
            if (++_fired.Events > EventsMax && !_notifiedAboveLimit.Add(client))
            {
                client.Disconnect($"one write has more than {EventsMax} events. Split its multi");
                RemoveAll(client);
                continue;
            }
            // Setting a watch needs no right, so its events would reveal the paths of protected nodes.
            client.Notify(type, node.Path, node.Acl);
            if (client.Port.IsClosed)
            {
                RemoveAll(client); // Otherwise a long multi would still build its events.
            }
        }
        var count = _receivers.Count;
        _receivers.Clear();
        return count;
    }

    private static int TablesOf(WatchKinds kinds) =>
        Math.Sign((int)(kinds & WatchKinds.OnData)) + Math.Sign((int)(kinds & WatchKinds.OnChildren));

    private void Collect(ReadOnlySpan<byte> path, WatchKinds once, WatchKinds staying)
    {
        if (!_byPath.TryGetValue(path, out var watched))
        {
            return;
        }
        var first = _receivers.Count;
        foreach (var (client, kinds) in watched.Clients)
        {
            if ((kinds & (once | staying)) != 0 && _notified.Add(client))
            {
                _receivers.Add(client);
            }
        }
        for (var i = first; once != WatchKinds.None && i < _receivers.Count; i++)
        {
            Set(_receivers[i], watched, watched.Clients[_receivers[i]] & ~once);
        }
    }

    private void Set(ClientHandler client, Watched watched, WatchKinds kinds)
    {
        var before = watched.Clients.GetValueOrDefault(client);
        _recursive += ChangeOf(WatchKinds.Recursive);
        watched.Recursive += ChangeOf(WatchKinds.Recursive);
        watched.Persistent += ChangeOf(WatchKinds.Persistent);
        var added = Math.Sign((int)kinds) - Math.Sign((int)before);
        (Count, Bytes) = (Count + added, Bytes + (added * (OverheadBytes + watched.Path.Length)));
        CountByTable += TablesOf(kinds) - TablesOf(before);
        if (kinds != WatchKinds.None)
        {
            watched.Clients[client] = kinds;
            (_byClient.GetValueOrDefault(client) ?? (_byClient[client] = [])).Add(watched);
            return;
        }
        watched.Clients.Remove(client);
        _byClient[client].Remove(watched);
        if (watched.Clients.Count == 0)
        {
            _byPath.Remove(watched.Path);
        }

        int ChangeOf(WatchKinds kind) => ((kinds & kind) - (before & kind)) / (int)kind;
    }

    private sealed class Watched(byte[] path)
    {
        public byte[] Path => path;

        public Dictionary<ClientHandler, WatchKinds> Clients { get; } = [];

        public int Persistent { get; set; }

        public int Recursive { get; set; }
    }
}
