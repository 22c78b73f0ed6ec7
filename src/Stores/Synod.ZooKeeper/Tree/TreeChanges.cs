using Synod.ZooKeeper.Protocol;

namespace Synod.ZooKeeper.Tree;

/// <summary>Learns what commands do, while they are applied. It must not change the state.</summary>
internal interface ITreeObserver
{
    /// <summary>A deleted node is passed as it was, and any other as it is after the change.</summary>
    void Changed(EventType type, Znode node);

    /// <summary>The session has ended, or another connection has resumed it.</summary>
    void Detached(long session);
}

/// <summary>The changes of one zxid. They can be undone until they are committed.</summary>
internal sealed class TreeChanges(NodeTable nodes)
{
    private readonly List<(Znode? Before, Znode? After)> _changes = [];

    /// <summary>The size of the nodes that these changes have created.</summary>
    public long CreatedBytes { get; private set; }

    public void Create(Znode node, Znode parent)
    {
        CreatedBytes += node.Bytes;
        Put(null, node);
        Put(parent, parent with
        {
            Creations = unchecked(parent.Creations + 1),
            Children = parent.Children + 1,
            Pzxid = node.Czxid,
        });
    }

    public void Delete(Znode node, long zxid)
    {
        var parent = nodes.Find(Paths.ParentOf(node.Path))!;
        Put(node, null);
        Put(parent, parent with { Children = parent.Children - 1, Pzxid = zxid });
    }

    public void Put(Znode? before, Znode? after)
    {
        nodes.Put(before, after);
        _changes.Add((before, after));
    }

    public void Undo()
    {
        for (var i = _changes.Count - 1; i >= 0; i--)
        {
            nodes.Put(_changes[i].After, _changes[i].Before);
        }
        _changes.Clear();
        CreatedBytes = 0;
    }

    public void Commit(ITreeObserver? observer)
    {
        foreach (var (before, after) in _changes)
        {
            EventType? type = before is null ? EventType.Created
                : after is null ? EventType.Deleted
                : before.Children != after.Children ? EventType.ChildrenChanged
                : before.Version != after.Version ? EventType.DataChanged : null;
            if (type is not null)
            {
                observer?.Changed(type.Value, (after ?? before)!);
            }
        }
        _changes.Clear();
        CreatedBytes = 0;
    }
}
