using Synod.Contracts.Messages;
using Synod.Engine.Groups;
using Synod.Engine.Snapshots;
using Synod.KeyValue;
using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Simulation.Clients;
using Synod.Simulation.Network;
using Synod.Simulation.Nodes;
using Synod.Simulation.Time;
using Synod.Simulation.Worlds;

namespace Synod.Simulation.Judges;

/// <summary>All judges of a world, each told what it wants to know.</summary>
internal sealed class JudgeSet
{
    private readonly AgreementJudge _agreement;
    private readonly EffectSumJudge _effects;
    private readonly PromiseJudge _promises;
    private readonly DurabilityJudge _durability;
    private readonly BallotJudge _ballots;
    private readonly LocalReadJudge _localReads;
    private readonly SoundnessJudge _soundness;
    private readonly RestartJudge _restarts;
    private readonly ChoiceJudge _choices;
    private readonly SessionJudge _sessions;
    private readonly ReadQuorumJudge _reads;

    public JudgeSet(World world)
    {
        Verdicts = new Verdicts(world.Scheduler);
        _agreement = new AgreementJudge(Verdicts, world.Scheduler);
        _effects = new EffectSumJudge(Verdicts);
        _promises = new PromiseJudge(Verdicts, world.Options.Nodes);
        _choices = new ChoiceJudge(Verdicts);
        _sessions = new SessionJudge(Verdicts);
        _reads = new ReadQuorumJudge(Verdicts, world);
        _durability = new DurabilityJudge(Verdicts, _choices, world.Options.Nodes);
        _ballots = new BallotJudge(Verdicts, world.Options.Nodes);
        _localReads = new LocalReadJudge(Verdicts);
        _soundness = new SoundnessJudge(Verdicts, world.Options.NodeTimeout);
        _restarts = new RestartJudge(Verdicts, world.Options.Nodes);
        AnswerAges = new AnswerAgeJudge(Verdicts, world);
        Leases = new LeaseJudge(Verdicts);
        ReferenceHistory = new ReferenceHistory(Verdicts, world.Scheduler, Leases, world.Options.Load);
        Watches = new WatchJudge(Verdicts, ReferenceHistory);
        Past = new PastJudge(Verdicts, ReferenceHistory, world);
        var own = world.Host is null ? 0u : 1u;
        var sender = 0;
        Action<MessageKind, ReadOnlyMemory<byte>> take = (kind, body) =>
        {
            _promises.Sent(sender, kind, body);
            _durability.Sent(sender, kind, body);
            _ballots.Sent(sender, kind, body);
            _choices.Sent(sender, kind, body);
            _reads.Sent(sender, kind);
        };
        world.Network.OnSent += (from, _, _, frame) =>
        {
            if (SharedLinks.TryUnwrap(frame, out var group, out var content) && group == own)
            {
                sender = from;
                PacketText.ForEach(content, take);
                AnswerAges.Sent(content);
            }
        };
    }

    public Verdicts Verdicts { get; }

    public ReferenceHistory ReferenceHistory { get; }

    public LeaseJudge Leases { get; }

    public AnswerAgeJudge AnswerAges { get; }

    public WatchJudge Watches { get; }

    public PastJudge Past { get; }

    /// <summary>What happened to leadership, for tests and statistics.</summary>
    public Dictionary<ReplicaEventKind, int> Events { get; } = [];

    /// <summary>A node is built; its recovery begins.</summary>
    public void NodeBuilt(Life life)
    {
        _agreement.Watch(life);
        _choices.Watch(life);
        if (life.KeyValue is not null)
        {
            ReferenceHistory.Watch(life);
            _sessions.Watch(life);
        }
    }

    /// <summary>A node's recovery is over.</summary>
    public void Started(Life life)
    {
        _promises.Started(life);
        _durability.Started(life);
        _ballots.Started(life);
        _effects.Look(life);
        _restarts.Started(life);
    }

    /// <summary>A process is about to be killed.</summary>
    public void Killed(Life? life)
    {
        if (life is not null)
        {
            _restarts.Killed(life);
        }
    }

    /// <summary>A machine's disk is about to lose what was not synced, or to become another one.</summary>
    public void DiskChanges(Machine machine) => _restarts.Forget(machine);

    public void Wiped(Machine machine)
    {
        _promises.Forget(machine);
        _durability.Forget(machine);
    }

    /// <summary>After how many killed processes the node's state was compared with what it had shown.</summary>
    public int RestartsCompared => _restarts.Compared;

    /// <summary>A node's apply actor had a turn.</summary>
    public void Observed(Life life)
    {
        _effects.Look(life);
        _restarts.Look(life);
        if (life.KeyValue is not null)
        {
            ReferenceHistory.Look(life);
            life.RevisionBefore = life.Node!.State.Store.CurrentRevision;
            life.WasInstalled = false;
        }
        _soundness.Look(life);
    }

    /// <summary>What happened to snapshots, for tests and statistics.</summary>
    public Dictionary<SnapshotNoticeKind, int> Snapshots { get; } = [];

    /// <summary>The number of the node from which a snapshot was last asked for; 0 if none was.</summary>
    public uint FetchingFrom { get; private set; }

    /// <summary>A node told its operator something of snapshots.</summary>
    public void Heard(Machine machine, in SnapshotNotice notice)
    {
        Snapshots[notice.Kind] = Snapshots.GetValueOrDefault(notice.Kind) + 1;
        FetchingFrom = notice.Kind == SnapshotNoticeKind.Fetching ? notice.Peer.Number : FetchingFrom;
    }

    /// <summary>A node told its operator something.</summary>
    public void Heard(Machine machine, in ReplicaEvent e)
    {
        Events[e.Kind] = Events.GetValueOrDefault(e.Kind) + 1;
        if (e.Kind == ReplicaEventKind.LeadershipTaken)
        {
            AnswerAges.Leads(machine.Life!);
        }
        if (e.Kind is ReplicaEventKind.InvalidMessageDropped or ReplicaEventKind.DecreeContradicted &&
            !machine.World.Options.IsPlanted)
        {
            Verdicts.Add("soundness", $"{machine.Name} dropped a message of {e.Node}: {e.Kind}");
        }
    }

    /// <summary>An operation was answered.</summary>
    public void Answered(Operation operation)
    {
        _localReads.Answered(operation);
        _reads.Answered(operation);
    }

    /// <summary>A client still waits; is it for too long?</summary>
    public void StillWaiting(Machine machine, Operation operation, Instant calledAt, Instant now) =>
        _soundness.StillWaiting(machine, operation, calledAt, now);

    /// <summary>A start was refused.</summary>
    public void Refused(Machine machine, string why) => _soundness.Refused(machine, why);

    /// <summary>The world is over: the history as a whole.</summary>
    public void Close(World world)
    {
        _soundness.Close(world.History);
        RevisionJudge.Judge(Verdicts, world.History);
        LinearizabilityJudge.Judge(Verdicts, world.History, world.Options.Keys);
        AcknowledgedWritesJudge.Judge(Verdicts, world);
        Leases.Close();
        Watches.Close(world.Load.Watchers);
        Past.Close();
    }
}
