using Synod.Contracts;
using Synod.Engine.Apply;
using Synod.Engine.Core;
using Synod.Engine.Log;
using Synod.Engine.Membership;
using Synod.Engine.Requests;
using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Storage.Disks;
using Synod.Storage.Identity;
using Synod.Storage.Journals;
using Synod.Storage.Recovery;
using Synod.Storage.Snapshots;

namespace Synod.Engine;

/// <summary>What surrounds a node: its disk, its links and the scheduler of its actors.</summary>
/// <param name="Directory">The data directory, whose record exists.</param>
/// <param name="Journal">Limits of the journal.</param>
/// <param name="Peers">The links to the other members.</param>
/// <param name="Observer">Gets events for logs and metrics.</param>
/// <param name="Seed">A random number that is different for each start of each node.</param>
/// <param name="Wakes">Wake the actors.</param>
internal sealed record NodeEnvironment(
    DataDirectory Directory, JournalOptions Journal, IPeers Peers, INodeObserver Observer, ulong Seed, NodeWakes Wakes);

/// <summary>
/// One member of a replicated state machine, without sockets, threads or clocks. It has three actors that are joined by
/// bounded queues: the core, the journal and the apply actor. The host gives each its turns, from threads in production
/// and from a scheduler in simulation.
/// </summary>
/// <remarks>
/// The order of calls is: constructor, <c>OpenJournal</c>, steps of the opening until it is complete,
/// <see cref="Start"/>, turns. Clients may submit requests from any thread at any time; each request ends exactly once.
/// </remarks>
internal sealed class StateMachineNode : IServiceHost
{
    private readonly NodeContext _node;
    private readonly NodeQueues _queues;
    private readonly DataDirectory _directory;
    private readonly NodeStorage _storage;
    private readonly NodeEnd _end;
    private readonly Func<Instant, Instant> _coreTurn;
    private readonly Func<Instant, Instant> _lightCoreTurn;
    private readonly Func<Instant, Instant> _journalTurn;
    private readonly Func<Instant, Instant> _applyTurn;
    private LogHost? _host;
    private CoreActor? _core;
    private ApplyActor? _apply;
    private NodeStatus _status;
    private bool _isFlushed;

    /// <summary>Builds a node. It reads and sends nothing yet.</summary>
    /// <param name="options">Its identity and limits.</param>
    /// <param name="state">The state machine. It is empty, or it has loaded the state that it keeps on disk.</param>
    /// <param name="service">The part of the state machine that is not replicated.</param>
    /// <param name="environment">What surrounds the node.</param>
    public StateMachineNode(
        NodeOptions options, IStateMachine state, StateMachineService service, NodeEnvironment environment)
    {
        _directory = environment.Directory;
        Check.That(_directory.Record is not null && _directory.Record.Identity == options.Identity);
        _node = new NodeContext(
            options, environment.Peers, environment.Observer, service,
            new ReplicatedState(options.Group, state),
            new SplitMix64(environment.Seed), environment.Wakes);
        _queues = _node.Queues;
        _end = new NodeEnd(environment.Observer, environment.Wakes);
        _storage = new NodeStorage(_node, environment.Journal, _directory.Record!);
        _coreTurn = now => _end.IsEnding ? StopCore(now) : EndCoreTurn(now, _core!.Turn(now));
        _lightCoreTurn = now => _end.IsEnding ? now : EndCoreTurn(now, _core!.LightTurn(now));
        _journalTurn = now => Fault is null ? _storage.Turn(now, _end.IsStopping) : Instant.Never;
        _applyTurn = TurnApply;
        _status = new NodeStatus(options.Self, NodeId.None, Ballot.None, Slot.Zero, Slot.Zero, false, null);
    }

    /// <summary>A picture of the node, at most some milliseconds old.</summary>
    public NodeStatus Status
    {
        get
        {
            // The core replaces the picture as a whole. A fault is not part of it, so that no later picture can hide
            // the fault.
            var picture = Volatile.Read(ref _status);
            return _end.IsEnding ? picture with { Serving = false, Fault = Fault } : picture;
        }
    }

    /// <summary>The configuration in force. The log must have been started.</summary>
    public Configuration Configuration => _host!.Configuration;

    /// <summary>The members of the cluster.</summary>
    public IReadOnlyList<Member> Members => _node.Sessions.MembersOf(Membership.List);

    /// <summary>Whether the gate is closed, although no member has announced the last release.</summary>
    public bool IsGateDue => !Membership.Gate.IsOpen && Members.All(static member => member.Level >= FeatureLevel.Gate);

    /// <summary>The member list, for the host and for other groups.</summary>
    public MemberBoard Membership => _node.Members;

    /// <summary>Why the node stopped, or null.</summary>
    public string? Fault => _end.Fault;

    /// <summary>The exception that caused the fault, or null. It is set together with the fault.</summary>
    public Exception? FaultCause => _end.FaultCause;

    /// <summary>The replicated state; may be read only between turns of the apply actor.</summary>
    public ReplicatedState State => _node.State;

    /// <summary>Counters of the log; zero before the start.</summary>
    public LogCounters Counters => _host?.Counters ?? new LogCounters();

    /// <summary>The journal, for metrics; null before the start.</summary>
    public Journal? Journal => _storage.Journal;

    /// <summary>The snapshot files, for metrics; null before the start.</summary>
    public SnapshotFiles? Snapshots => _storage.Snapshots;

    /// <summary>Lengths of the queues, for metrics.</summary>
    public (int Writes, int Reads, int Direct, int ApplyBatches, int UnderWay, int HeldPackets) Queues =>
        (_queues.Commands.Count, _queues.Reads.Count, _queues.Direct.Count, _queues.Batches.Count, _core?.Waiting ?? 0,
            _host?.HeldPackets ?? 0);

    /// <summary>Commands of this node's clients that ended without a known outcome.</summary>
    public long WritesGivenUp => _core?.CommandsGivenUp ?? 0;

    /// <summary>
    /// Whether every journal record of this node is durable. When this holds after <see cref="Stop"/>, the actors may
    /// end.
    /// </summary>
    public bool IsFlushed => _host is null || Fault is not null || Volatile.Read(ref _isFlushed);

    /// <summary>
    /// The numbers of the last journal record that was created and of the last one that is durable. Both only grow.
    /// They belong to the same moment only between turns of the core actor.
    /// </summary>
    public (ulong Asked, ulong Durable) Records => (_host?.Output.LastRecord ?? 0, _host?.PersistedUpTo ?? 0);

    /// <inheritdoc cref="CommandSender.Numbers"/>
    internal (ulong Asked, ulong Ended) CommandNumbers => _core?.Commands ?? default;

    /// <inheritdoc cref="CommandInbox.BytesTaken"/>
    internal long CommandBytes => _queues.Commands.BytesTaken;

    /// <summary>See <see cref="LogHost.DurableConfiguration"/>. It is null before the start.</summary>
    internal Configuration? DurableConfiguration => _host?.DurableConfiguration;

    Slot IServiceHost.AppliedUpTo => _node.State.AppliedUpTo;

    Ballot IServiceHost.LeaderBallot => _node.Leadership.Leader;

    int IServiceHost.Arrivals => _node.Leadership.Arrivals;

    /// <summary>The last round trip to a peer.</summary>
    public TimeSpan RoundTripOf(NodeId peer) => _host?.RoundTripOf(peer) ?? TimeSpan.Zero;

    /// <inheritdoc cref="Replica.LastHeartbeatOf"/>
    public Heartbeat? LastHeartbeatOf(NodeId peer) => _host?.LastHeartbeatOf(peer);

    /// <summary>How many round trips to a peer were measured.</summary>
    public long RoundTripsMeasured(NodeId peer) => _host?.RoundTripsMeasured(peer) ?? 0;

    /// <summary>
    /// Begins recovery. The host calls the opening's steps until it is complete, and then <see cref="Start"/>.
    /// </summary>
    /// <param name="disk">The journal's handle on the data directory.</param>
    /// <param name="snapshots">Another handle, for the snapshots.</param>
    /// <param name="chosen">
    /// The file of <see cref="ChosenFile"/>. Without it, a node that was killed may show an older state until it
    /// reaches a quorum.
    /// </param>
    public JournalOpening OpenJournal(IDisk disk, IDisk snapshots, IUnsyncedFile? chosen = null) =>
        _storage.Open(disk, snapshots, chosen, null);

    /// <summary>Begins the recovery of a node whose key-value store may move values to the disk.</summary>
    /// <param name="disk">The journal's handle on the data directory.</param>
    /// <param name="snapshots">Another handle, for the snapshots.</param>
    /// <param name="chosen">The file of <see cref="ChosenFile"/>, or null.</param>
    /// <param name="values">
    /// A third handle, for the files of values; null keeps all values in memory. A directory that has such files needs
    /// it at every start.
    /// </param>
    public JournalOpening OpenJournal(IDisk disk, IDisk snapshots, IUnsyncedFile? chosen, IDisk? values) =>
        _storage.Open(disk, snapshots, chosen, values);

    /// <summary>Recovery is complete: from now on the actors may turn.</summary>
    public RecoveryReportSummary Start(JournalOpening opening, IDisk disk)
    {
        _host = _storage.Start(opening, disk);
        var membership = new MembershipExchange(_node, _host, _directory);
        _core = new CoreActor(_node, _host, membership, _storage.ExchangeSnapshots(_host));
        // A member that was part of the cluster before answers reads of its own state at once, without any other
        // member.
        _status = _status with { Serving = _core.IsServing };
        _node.Sessions.SessionsChanged(_node.State.Sessions);
        _node.Sessions.AppliedUpTo = _node.State.AppliedUpTo.Number;
        _node.State.Service = _node.Service;
        _node.Service.Start(this, _node.State.Machine);
        _apply = _storage.StartApplying();
        var report = _storage.Journal!.Report;
        return new RecoveryReportSummary(
            report.RecordsVisited, report.RecordsRewritten, report.TailWasCut, _host.ChosenUpTo, _host.Promised);
    }

    /// <summary>
    /// Stops serving. In the next turns every waiting request ends, and the journal writes what it was given.
    /// </summary>
    public void Stop() => _end.Stop();

    /// <summary>Ends a node whose recovery cannot be completed. It refuses all requests, and needs no turns.</summary>
    public void Abort(Exception cause) => _end.SetFault(cause.Message, cause);

    /// <summary>Submits a command.</summary>
    public void Submit(CommandRequest request)
    {
        if (IsRefused(request))
        {
            return;
        }
        if (!_queues.Commands.TryPost(request))
        {
            request.Fail(Failure.TooManyRequests);
        }
        else if (_end.IsEnding)
        {
            while (_queues.Commands.TryTake(out var late)) // As in Post.
            {
                late.Fail(Failure.NotServing);
            }
        }
    }

    /// <summary>Submits a read.</summary>
    public void Submit(QueryRequest request)
    {
        if (request.Linearizable)
        {
            Post(_queues.Reads, request);
        }
        else if (!_end.IsEnding && !Volatile.Read(ref _status).Serving)
        {
            // Before this node belongs to a cluster its own state is empty, and a client would take it for the
            // cluster's. Commands and linearizable reads need no such check, because they wait for a leader.
            request.Fail(Failure.NotMember);
        }
        else
        {
            Post(_queues.Direct, request);
        }
    }

    /// <summary>Submits a question for the leader.</summary>
    public void Submit(LeaderQuery request) => Post(_queues.LeaderQueries, request);

    /// <summary>Submits a change of the members. Only group 0 takes it; the other groups follow.</summary>
    public void Submit(MemberChangeRequest request) => Post(_queues.MemberChanges, request);

    /// <summary>
    /// Asks another member to lead, if this node leads. <see cref="Status"/> shows whether the member did so. Until
    /// then this node continues to lead.
    /// </summary>
    // If the queue is full, the request is dropped, because similar ones already wait.
    public void TransferLeadership(NodeId to) => _queues.LeadershipTransfers.TryPost(to);

    /// <summary>One turn of the core actor.</summary>
    /// <returns>When the next turn is due if no input comes.</returns>
    public Instant CoreTurn(Instant now) => _end.Guarded(_coreTurn, now);

    /// <summary>
    /// One turn of the core actor for a thread that has other work, such as the one that reads the sockets. The turn
    /// never waits for the disk. It does nothing unless the recent turns were small.
    /// </summary>
    /// <returns>When <see cref="CoreTurn"/> is due; <paramref name="now"/> if this turn has left work for it.</returns>
    public Instant LightCoreTurn(Instant now) => _end.Guarded(_lightCoreTurn, now);

    /// <summary>One turn of the journal actor.</summary>
    /// <returns>When the next turn is due if no input comes.</returns>
    public Instant JournalTurn(Instant now) => _end.Guarded(_journalTurn, now);

    /// <summary>One turn of the apply actor.</summary>
    /// <returns>When the next turn is due if no input comes.</returns>
    public Instant ApplyTurn(Instant now) => _end.Guarded(_applyTurn, now);

    bool IServiceHost.TryProposeAsLeader(Ballot leader, ReadOnlyMemory<byte> command)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(command.Length, _host!.CommandBytesMax - CommandEnvelope.Length);
        return _node.Leadership.Commands.TryPost(new LeaderQueries.LeaderCommand(leader, command));
    }

    void IServiceHost.RoomChanged() => _node.Wakes.Core();

    /// <summary>The one place where a request is refused before it is queued.</summary>
    private bool IsRefused(NodeRequest request)
    {
        if (_end.IsEnding)
        {
            request.Fail(Failure.NotServing);
            return true;
        }
        return false;
    }

    private void Post<T>(Mailbox<T> mailbox, T request)
        where T : NodeRequest
    {
        if (IsRefused(request))
        {
            return;
        }
        if (!mailbox.TryPost(request))
        {
            request.Fail(Failure.TooManyRequests);
        }
        else if (_end.IsEnding)
        {
            // The node has ended in between, and its actors may have emptied the mailbox for the last time. So the
            // thread that posts empties it as well. Posting is a full memory fence, so either the actors see the
            // request, or this thread sees that the node has ended.
            while (mailbox.TryTake(out var late))
            {
                late.Fail(Failure.NotServing);
            }
        }
    }

    private Instant EndCoreTurn(Instant now, Instant next)
    {
        if (_core!.Fault is { } fault)
        {
            _end.SetFault(fault);
            return now;
        }
        Publish();
        return next;
    }

    private Instant StopCore(Instant now)
    {
        // After a fault the state of the replica is not known, so nothing of it is written.
        if (Fault is null)
        {
            _core!.Flush(now);
            Volatile.Write(ref _isFlushed, _host!.IsAllPersisted);
        }
        _core!.Stop();
        return Instant.Never;
    }

    private Instant TurnApply(Instant now)
    {
        if (_end.IsEnding)
        {
            _apply!.Stop(Failure.Stopped);
            return Instant.Never;
        }
        return _apply!.Turn(now);
    }

    private void Publish()
    {
        var host = _host!;
        var applied = new Slot(_node.Sessions.AppliedUpTo);
        var isServing = _core!.IsServing;
        var old = Volatile.Read(ref _status);
        if (old.Leader != host.Leader || old.Ballot != host.Promised || old.ChosenUpTo != host.ChosenUpTo ||
            old.AppliedUpTo != applied || old.Serving != isServing || old.NoSpace != host.NoSpace ||
            !ReferenceEquals(old.FullPeers, _core.FullPeers) || old.IsStalled != _core.IsStalled ||
            old.IsApplyStalled != _core.IsApplyStalled)
        {
            Volatile.Write(ref _status, new NodeStatus(
                _node.Options.Self, host.Leader, host.Promised, host.ChosenUpTo, applied, isServing, null)
            {
                NoSpace = host.NoSpace,
                FullPeers = _core.FullPeers,
                IsStalled = _core.IsStalled,
                IsApplyStalled = _core.IsApplyStalled,
            });
        }
    }
}
