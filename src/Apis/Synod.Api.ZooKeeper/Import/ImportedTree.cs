using System.Text;
using Synod.ZooKeeper;
using Synod.ZooKeeper.Protocol;
using Synod.ZooKeeper.Sessions;
using Synod.ZooKeeper.Tree;

namespace Synod.Api.ZooKeeper.Import;

/// <summary>
/// The tree of ZooKeeper while its files are read. A snapshot is written while writes continue, so it can have any part
/// of the later transactions. Each transaction therefore only sets values, and need not find its node.
/// </summary>
internal sealed class ImportedTree
{
    private const long OpenAcl = -1;
    private const long ContainerOwner = long.MinValue;

    /// <summary>The first three bytes of an owner that holds a TTL.</summary>
    private const long TtlMark = unchecked((long)0xFF00_0000_0000_0000);

    private readonly TreeState _state = new(new BytesComparer(ZooKeeperStore.NewSeed()));
    private readonly Dictionary<byte[], Znode> _nodes;
    private readonly SortedDictionary<long, int> _timeouts = [];

    /// <summary>By session, the paths that it has owned at some time.</summary>
    private readonly Dictionary<long, List<byte[]>> _owned = [];

    public ImportedTree() => _nodes = new(_state.Comparer);

    /// <summary>The highest zxid in a node. That of the configuration belongs to no transaction.</summary>
    public long NewestZxid => _nodes.Values.Where(static node => !Paths.Config.SequenceEqual(node.Path))
        .Select(static node => Math.Max(node.Mzxid, node.Pzxid)).DefaultIfEmpty().Max();

    /// <summary>The tree of a ZooKeeper before its first transaction.</summary>
    public static ImportedTree Initial()
    {
        var tree = new ImportedTree();
        tree.Add(new Znode([.. Paths.Root], [], Acls.Open));
        tree.Add(new Znode([.. Paths.System], [], Acls.Open));
        tree.Add(new Znode([.. Paths.Quota], [], Acls.Open));
        return tree;
    }

    public void ReadSnapshot(JuteStream file)
    {
        file.RequireHeader("ZKSN"u8);
        for (var count = file.Int(); count > 0; count--)
        {
            _timeouts[file.Long()] = file.Int();
        }
        var acls = new Dictionary<long, byte[]> { [OpenAcl] = Acls.Open };
        for (var count = file.Int(); count > 0; count--)
        {
            acls[file.Long()] = file.Acl();
        }
        while (file.Buffer() is { } path && !Paths.IsRoot(path))
        {
            // A list can be missing for a node that is newer than the snapshot. The log then has it.
            var node = new Znode(
                path is [] ? [.. Paths.Root] : path, file.Buffer(), acls.GetValueOrDefault(file.Long(), []))
            {
                Czxid = file.Long(),
                Mzxid = file.Long(),
                Ctime = file.Long(),
                Mtime = file.Long(),
                Version = file.Int(),
                Creations = file.Int(),
                AclVersion = file.Int(),
                Owner = file.Long(),
                Pzxid = file.Long(),
            };
            Add(node.Owner switch
            {
                0 => node,
                ContainerOwner => node with { Kind = NodeKind.Container, Owner = 0 },
                var owner when (owner & ~WriteRunner.TtlMax) == TtlMark && !_timeouts.ContainsKey(owner) =>
                    node with { Kind = NodeKind.Ttl, Owner = owner & WriteRunner.TtlMax },
                _ => node with { Kind = NodeKind.Ephemeral },
            });
        }
        if (file.Checksum != file.Long())
        {
            throw new InvalidDataException("its checksum is wrong");
        }
    }

    public void Replay(OpCode op, ReadOnlySpan<byte> transaction, long session, long zxid, long time)
    {
        var reader = new JuteReader(transaction);
        switch (op)
        {
            case OpCode.CreateSession:
                _timeouts[session] = reader.Int();
                break;
            case OpCode.CloseSession:
                Close(session, reader, zxid);
                break;
            case var _ when op.IsCreate():
                Create(op, ref reader, session, zxid, time);
                break;
            case OpCode.Delete or OpCode.DeleteContainer:
                Delete(reader.Buffer().ToArray(), zxid);
                break;
            case OpCode.SetData or OpCode.Reconfig:
                var (path, data, version) = (reader.Buffer().ToArray(), reader.ArrayOrNull(), reader.Int());
                Change(path, node => node.WithData(data, version, zxid, time));
                break;
            case OpCode.SetAcl:
                (path, var acl, version) = (reader.Buffer().ToArray(), ReadAcl(ref reader), reader.Int());
                Change(path, node => node.WithAcl(acl, version));
                break;
            case OpCode.Multi:
                ReplayMulti(ref reader, session, zxid, time);
                break;
            default:
                reader.Require(op is OpCode.Error or OpCode.Check);
                break;
        }
        if (reader.IsBad)
        {
            throw new InvalidDataException($"the transaction 0x{zxid:x} is malformed, or of an unknown kind");
        }
    }

    /// <param name="zxid">The last transaction.</param>
    /// <param name="notes">Receives what is left out or does not work.</param>
    public TreeState Finish(long zxid, List<string> notes)
    {
        LeaveOut(static node => Paths.IsBelowQuota(node.Path), "describe quotas, which Synod does not have");
        LeaveOut(
            node => node.Kind == NodeKind.Ephemeral && !_timeouts.ContainsKey(node.Owner),
            "are ephemeral, and their sessions have ended");
        _nodes[[.. Paths.Config]] = TreeState.EmptyConfig();
        var children = _nodes.Keys.Where(static path => !Paths.IsRoot(path))
            .CountBy(static path => Paths.ParentOf(path).ToArray(), _state.Comparer).ToDictionary(_state.Comparer);
        foreach (var node in _nodes.Values)
        {
            if (node.Acl is [] || Math.Max(node.Mzxid, node.Pzxid) > zxid)
            {
                throw new InvalidDataException($"{TextOf(node)} is newer than the log, so a log file is missing");
            }
            if (!_state.Nodes.TryLoad(node with { Children = children.GetValueOrDefault(node.Path) }))
            {
                throw new InvalidDataException($"the path or the kind of {TextOf(node)} is invalid");
            }
        }
        if (_nodes.Values.FirstOrDefault(static node => Acls.HasOtherScheme(node.Acl)) is { } foreign)
        {
            notes.Add(
                $"ACLs such as that of {TextOf(foreign)} have entries of SASL or a plugin, which match no client.");
        }
        notes.AddRange(LongNodes.NotesOn(_nodes.Values));
        // Their passwords follow from their ids, so any client could take them over.
        foreach (var (id, timeout) in _timeouts)
        {
            _state.Sessions.Put(new Session(id, [], timeout, Attachment: 0));
        }
        _state.Zxids = Zxids.After(zxid);
        return _state.Nodes.TryLinkAll() ? _state : throw new InvalidDataException("a node has no parent");

        void LeaveOut(Func<Znode, bool> isLeftOut, string why)
        {
            if (_nodes.Values.Where(isLeftOut).ToList() is [var first, ..] nodes)
            {
                nodes.ForEach(node => _nodes.Remove(node.Path));
                notes.Add($"Nodes such as {TextOf(first)} are left out ({nodes.Count}): they {why}.");
            }
        }
    }

    private static string TextOf(Znode node) => Encoding.UTF8.GetString(node.Path);

    private byte[] ReadAcl(ref JuteReader reader) =>
        Acls.Read(ref reader) is { Length: > sizeof(int) } acl ? _state.Nodes.Share(acl) : Acls.Open;

    private void ReplayMulti(ref JuteReader reader, long session, long zxid, long time)
    {
        List<(OpCode Op, byte[] Transaction)> parts = [];
        for (var count = reader.Count(); count > 0; count--)
        {
            parts.Add(((OpCode)reader.Int(), reader.Buffer().ToArray()));
        }
        reader.Require(!parts.Exists(static part => part.Op == OpCode.Multi));
        if (!reader.IsBad && !parts.Exists(static part => part.Op == OpCode.Error))
        {
            parts.ForEach(part => Replay(part.Op, part.Transaction, session, zxid, time));
        }
    }

    private void Create(OpCode op, ref JuteReader reader, long session, long zxid, long time)
    {
        var node = new Znode(reader.Buffer().ToArray(), reader.ArrayOrNull(), ReadAcl(ref reader))
        {
            Czxid = zxid,
            Mzxid = zxid,
            Pzxid = zxid,
            Ctime = time,
            Mtime = time,
        };
        var isEphemeral = op is OpCode.Create or OpCode.Create2 && reader.Bool();
        var creations = reader.Int();
        reader.Require(Paths.IsValid(node.Path));
        Add(op switch
        {
            OpCode.CreateContainer => node with { Kind = NodeKind.Container },
            OpCode.CreateTtl => node with { Kind = NodeKind.Ttl, Owner = reader.Long() },
            _ => isEphemeral ? node with { Kind = NodeKind.Ephemeral, Owner = session } : node,
        });
        ChangeParent(node.Path, parent => parent with { Creations = creations, Pzxid = zxid });
    }

    private void Add(Znode node)
    {
        _nodes[node.Path] = node;
        if (node.Kind == NodeKind.Ephemeral)
        {
            (_owned.GetValueOrDefault(node.Owner) ?? (_owned[node.Owner] = [])).Add(node.Path);
        }
    }

    private void Close(long session, JuteReader reader, long zxid)
    {
        _timeouts.Remove(session);
        _owned.Remove(session, out var paths);
        paths?.RemoveAll(path => _nodes.GetValueOrDefault(path) is not { Kind: NodeKind.Ephemeral } node
            || node.Owner != session);
        // Since 3.6 the transaction lists the paths. The snapshot can lack one, although its parent is older.
        for (var count = reader.Count(); count > 0 && reader.Buffer() is var path && Paths.IsValid(path); count--)
        {
            (paths ??= []).Add(path.ToArray());
        }
        paths?.ForEach(path => Delete(path, zxid));
    }

    private void Delete(byte[] path, long zxid)
    {
        _nodes.Remove(path);
        ChangeParent(path, parent => parent with { Pzxid = zxid });
    }

    private void ChangeParent(byte[] path, Func<Znode, Znode> change) =>
        Change(Paths.HasParent(path) ? Paths.ParentOf(path).ToArray() : [], change);

    private void Change(byte[] path, Func<Znode, Znode> change)
    {
        if (_nodes.TryGetValue(path, out var node))
        {
            _nodes[path] = change(node);
        }
    }
}
