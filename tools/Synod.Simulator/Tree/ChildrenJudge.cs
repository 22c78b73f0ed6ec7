using Synod.Paxos;
using Synod.Simulation.Nodes;
using Synod.ZooKeeper;
using Synod.ZooKeeper.Clients;
using Synod.ZooKeeper.Protocol;

namespace Synod.Simulator.Tree;

/// <summary>What has happened between two slices of a list.</summary>
internal enum ListInterruption
{
    Write,
    Snapshot,
    LeaderChange,
    Crash,
}

/// <summary>
/// Each list of children shows the state at the zxid of its reply, as far as acknowledged writes determine it. It shows
/// no part of a multi, or of the end of a session.
/// </summary>
internal sealed class ChildrenJudge(TreeWorld world)
{
    public const string Parent = "/list";

    /// <summary>The zxids of the acknowledged creations, by path.</summary>
    private readonly Dictionary<string, long> _created = [];

    /// <summary>The same for deletions; null if one was sent, and its outcome is not known.</summary>
    private readonly Dictionary<string, long?> _deleted = [];
    private readonly List<(long Zxid, HashSet<string> Paths)> _lists = [];

    /// <summary>The members whose last turn has left a list unfinished.</summary>
    private readonly Dictionary<Life, (ClientHandler Lister, TreeState State, long Zxid, NodeId Leader)> _listing = [];
    private int _children;

    /// <summary>The last change of the children that any client has seen.</summary>
    public long Pzxid { get; private set; }

    public List<ListInterruption> Interruptions { get; } = [];

    /// <summary>Two ephemeral children, which exist together or not at all.</summary>
    public static Call Twins(long session) => Call.Multi(
        Call.Create($"{Parent}/{session}a", CreateMode.Ephemeral),
        Call.Create($"{Parent}/{session}b", CreateMode.Ephemeral));

    public string NextChild() => $"{Parent}/{++_children}";

    public Call Delete(string child)
    {
        _deleted[child] = null;
        return Call.Delete(child);
    }

    /// <returns>The last change of the children that the reply shows; null if it is not about them.</returns>
    public long? Take(Call call, Reply reply)
    {
        if (reply.Error != ErrorCode.Ok || call.Fields is not [string path, ..]
            || !(call.Op == OpCode.GetChildren2 || path.StartsWith($"{Parent}/", StringComparison.Ordinal)))
        {
            return null;
        }
        var pzxid = call.Op == OpCode.GetChildren2 ? reply.Stat.Pzxid : reply.Zxid;
        Pzxid = Math.Max(Pzxid, pzxid);
        if (call.Op == OpCode.Create)
        {
            _created[path] = pzxid;
        }
        else if (call.Op == OpCode.Delete)
        {
            _deleted[path] = pzxid;
        }
        else
        {
            var paths = reply.Names.Select(static name => $"{Parent}/{name}").ToHashSet();
            _lists.Add((reply.Zxid, paths));
            world.Require(paths.Count == reply.Stat.Children && pzxid <= reply.Zxid, "children", "the stat differs");
            var twins = paths.Where(static each => each[^1] is 'a' or 'b').CountBy(static each => each[..^1]);
            world.Require(twins.All(static pair => pair.Value == 2), "children", "a list shows half of a write");
        }
        return pzxid;
    }

    /// <summary>The apply actor of a member has had a turn.</summary>
    public void Look(Life life)
    {
        var (service, leader) = (world.ServiceOf(life), life.Node!.Status.Leader);
        if (_listing.Remove(life, out var last))
        {
            var continues = service.Lister == last.Lister;
            Note(ListInterruption.Snapshot, service.State != last.State);
            Note(ListInterruption.Write, continues && service.State.Zxids.Last != last.Zxid);
            Note(ListInterruption.LeaderChange, continues && leader != last.Leader);
        }
        if (service.Lister is { } lister)
        {
            _listing[life] = (lister, service.State, service.State.Zxids.Last, leader);
        }
    }

    public void Close()
    {
        Interruptions.AddRange(
            _listing.Keys.Where(static life => life.IsDead).Select(static _ => ListInterruption.Crash));
        foreach (var (path, created) in _created)
        {
            var deleted = _deleted.GetValueOrDefault(path, long.MaxValue);
            var wrong = _lists.FindIndex(list => list.Paths.Contains(path)
                ? list.Zxid < created || list.Zxid >= deleted
                : list.Zxid >= created && list.Zxid < deleted);
            if (wrong >= 0)
            {
                world.World.Judges.Verdicts.Add(
                    "children", $"the list at {_lists[wrong].Zxid} contradicts {path}, from {created} to {deleted}");
            }
        }
    }

    private void Note(ListInterruption what, bool hasHappened)
    {
        if (hasHappened)
        {
            Interruptions.Add(what);
        }
    }
}
