using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Groups;
using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.KeyValue;
using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Simulation.Disk;
using Synod.Simulation.Nodes;
using Synod.Simulation.WholeNodes.Clients;
using Synod.Storage.Identity;

namespace Synod.Simulation.WholeNodes.Host;

/// <summary>The keys, or a further group with a <see cref="SwapMap"/>.</summary>
internal sealed class LogStore : HostedStore, INodeObserver
{
    private readonly DataDirectory _directory;
    private readonly LogCopy _copy;
    private readonly Actor _core;
    private readonly Actor _journal;
    private readonly Actor _apply;

    public LogStore(
        NodeProcess process, StoreName name, DataDirectory directory, IReadOnlyList<InitialMember> members,
        Func<Action, IPeers> openLinks)
        : base(process, name)
    {
        (_directory, Members) = (directory, members);
        _core = new Actor(this, "core", now => Node!.CoreTurn(now));
        _journal = new Actor(this, "journal", now => Node!.JournalTurn(now));
        _apply = new Actor(this, "apply", now => Node!.ApplyTurn(now));
        var record = directory.Record!;
        var options = process.World.Options.Of(name, record, members);
        options = options with { Autopilot = name == StoreName.Keys ? process.Machine.Settings.Autopilot : null };
        var environment = new NodeEnvironment(
            directory, process.Gate.Open(name, record.Identity, record.JournalBegun), openLinks(_core.Wake), this,
            process.Machine.Chance.Next(), new NodeWakes(_core.Wake, _journal.Wake, _apply.Wake));
        Node = name == StoreName.Keys
            ? new KeyValueNode(options, environment).Node
            : new StateMachineNode(options, new SwapMap(), new StateMachineService(), environment);
        _copy = new LogCopy(name, Node) { WasActive = record.Active };
    }

    public StateMachineNode Node { get; }

    /// <summary>The members at the start.</summary>
    public IReadOnlyList<InitialMember> Members { get; }

    public DirectoryRecord Record => _directory.Record!;

    public override StoreStatus Status => _copy.Check();

    /// <summary>The present voters found a group that is new to the cluster.</summary>
    public static LogStore OfGroup(NodeProcess process, StoreName name)
    {
        var (keys, board) = (process.Keys.Record, process.Keys.Node.Membership);
        process.Machine.Disk.Begun.Add(name);
        var directory = process.OpenDirectory(
            name, DirectoryRecord.Fresh(process.Machine.NewIdentity(), keys.ClusterId, keys.Node, keys.Name));
        var voters = board.List?.Members.Where(static m => m.IsVoter).Select(static m => m.ToInitial());
        var group = new LogStore(
            process, name, directory, [.. voters ?? process.Keys.Members],
            wake => process.ShareLinks().Open(
                name.Number, directory.Record!.Identity, wake, new GroupName(name.Text, static (_, _) => { })));
        group.Node.Membership.Follow(board, name.Number);
        return group;
    }

    public override async Task OpenAsync()
    {
        var disk = OpenDisk();
        var opening = Node.OpenJournal(
            disk, OpenDisk(), Process.Machine.Disk[Name].Unsynced,
            Process.World.Options.Values is null ? null : OpenDisk());
        await CompleteAsync(opening);
        Node.Start(opening, disk);
        if (!Record.JournalBegun)
        {
            _directory.Save(Record with { JournalBegun = true }, static () => { });
        }
    }

    public override void Stop() => Node.Stop();

    public override void Completed(SimulatedDisk disk) => _journal.Wake();

    public void WakeCore() => _core.Wake();

    void INodeObserver.MembersChanged(MemberList list)
    {
        Say($"members {list.Number}: {list}");
        if (Name == StoreName.Keys)
        {
            Process.Connect(list);
        }
    }

    void INodeObserver.Fault(string why)
    {
        if (Node.FaultCause is { } cause && !(cause is StateStorageException && Process.Machine.Disk.IsSuspect))
        {
            Process.World.Verdicts.Add("soundness", $"{Process.Machine}: {Name}: {why}");
        }
        if (Name == StoreName.Keys)
        {
            Process.Stop(why);
        }
        else
        {
            Process.ShareLinks().Close(Name.Number);
            Process.ExitSoon($"{Name}: {why}");
        }
    }

    void INodeObserver.Replica(in ReplicaEvent e) => Say($"{e.Kind} {e.Ballot} n{e.Node}");

    void INodeObserver.Link(NodeId peer, bool up, string? reason) => Say($"link to {peer}: {(up ? "up" : reason)}");

    void INodeObserver.ClusterBootstrap(string what) => Say(what);

    void INodeObserver.IdentityRefused(NodeId peer, string why) => Say($"refused {peer}: {why}");

    void INodeObserver.Space(string? alarm) => Say($"space: {alarm}");

    void INodeObserver.Damage(string what) => Say($"damage: {what}");

    protected override void Wake()
    {
        _core.Wake();
        _journal.Wake();
        _apply.Wake();
    }

    private void Say(string what) => Process.Machine.Say($"{Name}: {what}");
}
