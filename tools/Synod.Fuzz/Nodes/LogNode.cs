using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Requests;
using Synod.KeyValue;
using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Storage.Disks;
using Synod.Storage.Identity;
using Synod.Storage.Memory;

namespace Synod.Fuzz.Nodes;

/// <summary>A member of a replicated log. Its peers have confirmed their identities before.</summary>
internal sealed class LogNode : SteppedNode, INodeObserver
{
    private string? _fault;

    /// <param name="number">The number of this member.</param>
    /// <param name="members">The number of members.</param>
    /// <param name="create">Creates another state machine than the key-value store.</param>
    public LogNode(
        uint number = 1, int members = 1, Func<NodeOptions, NodeEnvironment, StateMachineNode>? create = null)
        : base(number)
    {
        var options = OptionsOf(Self, members);
        var directory = new DataDirectory(NewDisk());
        var record = DirectoryRecord.Fresh(options.Identity, ClusterId, Self, $"n{number}");
        directory.Save(
            members == 1 ? record : record with
            {
                Active = true,
                Members = [.. options.Members.Select(static each => new MemberIdentity(each.Id, IdentityOf(each.Id)))],
            },
            static () => { });
        var environment = new NodeEnvironment(directory, Journal, this, this, number, new NodeWakes(Wake, Wake, Wake));
        Store = create is null ? new KeyValueNode(options, environment) : null!;
        Node = create?.Invoke(options, environment) ?? Store.Node;
        var disk = NewDisk();
        var opening = Node.OpenJournal(disk, NewDisk());
        while (!opening.Step())
        {
        }
        Node.Start(opening, disk);
        for (var steps = 0; members == 1 && Node.Status.AppliedUpTo == Slot.Zero; steps++)
        {
            Check.That(steps < 100);
            Step(options.Replica.HeartbeatInterval);
        }
    }

    public StateMachineNode Node { get; }

    /// <summary>The key-value store, if the node has one.</summary>
    public KeyValueNode Store { get; }

    protected override string? Fault => _fault ?? Node.Fault;

    public static KeyValueOptions OptionsOf(NodeId self, int members) => new()
    {
        Self = self,
        ClusterId = ClusterId,
        Identity = IdentityOf(self),
        Members = [.. Configuration.OfMajority(members).Voters.Select(
            static id => new InitialMember(id, $"n{id.Number}", [$"http://n{id.Number}.invalid:2380"]))],
        // The log is short, so that a member that has missed a few commands needs a snapshot.
        Snapshots = new() { EveryDecrees = members == 1 ? 1000UL : 6, TailDecrees = 1, JournalPerSnapshotMin = 0 },
        Replica = members == 1 ? new() : new() { LogTailSlotsMax = 2 },
    };

    /// <summary>Submits a command. The task ends with its outcome or its failure.</summary>
    public Task Submit(byte[] command)
    {
        var request = new Command(command);
        Node.Submit(request);
        return request.Ended.Task;
    }

    public void RequestFailed(Exception exception) => _fault ??= exception.ToString();

    void INodeObserver.Fault(string why) => _fault ??= why;

    public void Damage(string what) => _fault ??= what;

    public void Replica(in ReplicaEvent e)
    {
    }

    public void Link(NodeId peer, bool up, string? reason)
    {
    }

    public void ClusterBootstrap(string what)
    {
    }

    public void IdentityRefused(NodeId peer, string why)
    {
    }

    public void Space(string? alarm)
    {
    }

    protected override Instant Turn() =>
        Instant.Min(Node.CoreTurn(Now), Instant.Min(Node.JournalTurn(Now), Node.ApplyTurn(Now)));

    private static IDisk NewDisk() => new MemoryDirectory("").OpenDisk();

    private sealed class Command(byte[] command) : CommandRequest(command)
    {
        public TaskCompletionSource Ended { get; } = new();

        public override void Applied(Outcome outcome, IStateMachine state) => Ended.SetResult();

        public override void Fail(Failure failure) => Ended.SetResult();
    }
}
