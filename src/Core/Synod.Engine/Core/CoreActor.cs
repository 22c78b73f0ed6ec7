using System.Diagnostics.CodeAnalysis;
using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine.Apply;
using Synod.Engine.DiskSpace;
using Synod.Engine.Divergence;
using Synod.Engine.LeaderQueries;
using Synod.Engine.Log;
using Synod.Engine.Membership;
using Synod.Engine.Requests;
using Synod.Engine.Snapshots;
using Synod.Engine.Values;
using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Engine.Core;

/// <summary>
/// The core actor: takes all input that has come, steps the replica, and hands on one batch to the journal, one packet
/// per peer and one batch to the apply actor. It never waits and never applies a command.
/// </summary>
internal sealed class CoreActor
{
    private const int PeerEventsPerTurn = 512;

    private static readonly TimeSpan ReadTick = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan HeldTick = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan BusyTick = TimeSpan.FromMilliseconds(1);

    private readonly NodeContext _node;
    private readonly NodeOptions _options;
    private readonly NodeQueues _queues;
    private readonly SessionBoard _sessions;
    private readonly LogHost _host;
    private readonly IPeers _peers;
    private readonly MembershipExchange _membership;
    private readonly DiskSpaceExchange _disks;
    private readonly CommandSender _commands;
    private readonly HeldCommands _held;
    private readonly LeaderQueryExchange _leaderQueries;
    private readonly ReadBatcher _reads;
    private readonly SnapshotExchange _snapshots;
    private readonly ValueExchange _values;
    private readonly OwnStalls _stalls;
    private readonly ApplyFeed _feed;
    private readonly Succession _succession;
    private readonly LoadGauge _load = new();
    private readonly PacketCopier _copier = new();
    private readonly TimeSpan _formingPatience;
    private DivergenceExchange _divergence;
    private string? _space;
    private string? _damage;

    public CoreActor(NodeContext node, LogHost host, MembershipExchange membership, SnapshotExchange snapshots)
    {
        _node = node;
        _options = node.Options;
        _queues = node.Queues;
        _sessions = node.Sessions;
        _host = host;
        if (node.State.Filed is not null)
        {
            host.UseFormatOf(node.Members);
        }
        _peers = node.Peers;
        _membership = membership;
        _snapshots = snapshots;
        _values = new ValueExchange(node, host, snapshots);
        _stalls = new OwnStalls(node, host, _values);
        _feed = new ApplyFeed(node, host, _stalls);
        _succession = new Succession(node, host, _stalls);
        _disks = new DiskSpaceExchange(_options, _peers);
        UseConfiguration();
        _commands = new CommandSender(
            _options, host, _sessions, node.Draws,
            MemberAnnouncement.Write(_options.ClientUrls, _options.ProductVersion));
        _held = new HeldCommands(_options.RequestTimeout);
        _reads = new ReadBatcher(node.Draws.Next());
        _leaderQueries = new LeaderQueryExchange(node, host, _disks, _reads, node.Draws.Next());
        _formingPatience = _options.Replica.ElectionTimeout * 3;
    }

    /// <summary>Why the node must stop, or null.</summary>
    public string? Fault => _host.Fault ?? _membership.Fault ?? _divergence.Fault;

    /// <summary>
    /// Whether the node belongs to the cluster and has applied its own admission. Before that, clients must not see
    /// its state, which begins empty.
    /// </summary>
    public bool IsServing => IsActive && _node.State.Configuration!.Number >= _membership.Own.Incarnation;

    /// <summary>Peers that reported a full disk.</summary>
    public IReadOnlyList<NodeId> FullPeers => _disks.FullPeers;

    /// <inheritdoc cref="NodeStatus.IsStalled"/>
    public bool IsStalled => _values.IsStalledLong;

    /// <inheritdoc cref="NodeStatus.IsApplyStalled"/>
    public bool IsApplyStalled => _stalls.IsApplyStalledLong;

    /// <summary>The number of requests in progress.</summary>
    public int Waiting => _commands.Count + _held.Count + _reads.Count;

    /// <summary>Commands that ended without a known outcome.</summary>
    public long CommandsGivenUp => _commands.GivenUp;

    /// <summary>Reads that wait for the leader's answer here, or for decrees at the apply actor.</summary>
    private long WaitingReads => _reads.Count + _feed.WaitingReads;

    /// <summary>
    /// How long a request waits for a leader. Until the cluster bootstrap is complete, requests fail earlier, so that
    /// clients get an answer before they give up.
    /// </summary>
    private TimeSpan Patience =>
        IsActive || _formingPatience > _options.RequestTimeout ? _options.RequestTimeout : _formingPatience;

    private bool IsActive => _membership.Own.IsActive;

    private bool HasRoom => _host.CanTakeInput && !_commands.IsHeld;

    /// <summary>One turn.</summary>
    /// <returns>When the next turn is due if no input comes.</returns>
    public Instant Turn(Instant now) => Turn(now, mayWaitForDisk: true);

    /// <inheritdoc cref="StateMachineNode.LightCoreTurn"/>
    public Instant LightTurn(Instant now)
    {
        // A node that is not active saves the steps of its bootstrap.
        if (!IsActive || !_load.IsLight(now))
        {
            return now;
        }
        var next = Turn(now, mayWaitForDisk: false);
        return _membership.Own.HasUnsavedList ? now : next;
    }

    /// <summary>
    /// The node stops. Requests that the apply actor does not know yet fail here, because its queue may be full.
    /// </summary>
    public void Stop()
    {
        _commands.Stop();
        _membership.Stop();
        _held.FailAll(Failure.NotServing);
        _reads.Stop(Failure.NotServing);
        _leaderQueries.Stop();
        while (_queues.LeaderQueries.TryTake(out var lease))
        {
            lease.Fail(Failure.NotServing);
        }
        while (_queues.Commands.TryTake(out var write))
        {
            write.Fail(Failure.NotServing);
        }
        while (_queues.Reads.TryTake(out var read))
        {
            read.Fail(Failure.NotServing);
        }
        _feed.Batch.FailAll(Failure.Stopped);
    }

    /// <summary>
    /// Called when the node stops without a fault. Records which slots are chosen, and passes all remaining records to
    /// the journal.
    /// </summary>
    public void Flush(Instant now)
    {
        _host.TakeJournalEvents(now);
        if (IsActive && Fault is null)
        {
            _host.RecordChosen(now);
            _host.EndTurn(now);
        }
    }

    private Instant Turn(Instant now, bool mayWaitForDisk)
    {
        _host.TakeJournalEvents(now);
        if (Fault is not null)
        {
            return Instant.Never;
        }
        _commands.IsHeld = _feed.IsApplyBehind;
        _values.Turn(now);
        var more = TakePeerEvents(now);
        _membership.Turn(now, mayWaitForDisk);
        _divergence.Turn();
        _disks.Turn(now, _host.NoSpace is not null);
        TakeRequests(now);
        var next = Instant.Min(_membership.Own.Next, _disks.Next);
        if (IsActive)
        {
            next = Instant.Min(next, TurnReplica(now));
        }
        else
        {
            _commands.ExpireUnnumbered(now, Patience);
        }
        if (!_membership.PassesReleaseGuard())
        {
            return Instant.Never;
        }
        _reads.Expire(now, Patience, Failure.NoLeader);
        _leaderQueries.Expire(now);
        var items = _host.Output.Records.Count + _host.Output.Decrees.Count + Waiting;
        if (_host.IsLeading && !_host.HasNextConfiguration)
        {
            _feed.Post(now); // The apply actor answers clients while this thread sends Chosen to the peers.
        }
        _host.EndTurn(now);
        _load.Add(now, items, _host.SentBytes);
        if (Fault is null && _host.TryReconfigure())
        {
            UseConfiguration();
            _membership.Reconfigured();
        }
        _snapshots.Offer(now);
        _feed.Post(now); // After a change of members, because a linearizable read must see the new list.
        _queues.Commands.BytesTaken = _commands.Bytes + _held.Bytes;
        ReportAlarms();
        next = Instant.Min(next, _commands.Next(now));
        next = _held.Count > 0 ? Instant.Min(next, now + HeldTick) : next;
        next = _reads.Count > 0 ? Instant.Min(next, now + ReadTick) : next;
        more |= _feed.HasWork || _queues.Reads.Count > 0 || _node.Members.AwaitsValueFormat;
        return more ? Instant.Min(next, now + BusyTick) : next;
    }

    [MemberNotNull(nameof(_divergence))]
    private void UseConfiguration()
    {
        var configuration = _host.Configuration;
        _divergence = new DivergenceExchange(_options, configuration, _queues.EffectSums, _peers, _host.ChosenUpTo);
        _disks.Reconfigure(configuration);
    }

    private Instant TurnReplica(Instant now)
    {
        _host.MeasureLinks(now);
        _sessions.LinkProgress = _host.LinkProgress;
        _succession.Turn(now);
        _host.IsElectable = _succession.IsElectable(now);
        var snapshotsNext = _snapshots.Turn(now, _feed.Batch, HasRoom || _values.IsStalled);
        _host.CatchUpPaused = _queues.Batches.Count > _queues.Batches.Limit / 2 || _snapshots.IsReceiving;
        _commands.Turn(now, _feed.Batch);
        while (_queues.LeadershipTransfers.TryTake(out var to))
        {
            _host.TransferLeadership(now, to);
        }
        var leasesNext = _leaderQueries.Turn(now);
        if (_reads.TryBegin(now, out var request))
        {
            _host.RequestRead(now, request);
        }
        var next = Instant.Min(Instant.Min(_host.Finish(now, _node.Draws.Next()), leasesNext), snapshotsNext);
        HearEvents(now);
        _feed.TakeOutput(_reads);
        return _reads.CanBegin ? now : next;
    }

    private void HearEvents(Instant now)
    {
        var leaderChanged = false;
        foreach (var e in _host.Output.Events)
        {
            _node.Observer.Replica(e);
            leaderChanged |= e.Kind is ReplicaEventKind.LeadershipTaken or ReplicaEventKind.FollowingLeader;
        }
        if (leaderChanged)
        {
            _commands.LeaderChanged(now);
        }
    }

    private bool TakePeerEvents(Instant now)
    {
        for (var i = 0; i < PeerEventsPerTurn; i++)
        {
            // With a stalled disk or a busy state machine, only data of peers waits. Heartbeats must still be answered.
            // A state machine that waits for a value needs the bulk lane to go on.
            var hasRoom = HasRoom || _values.IsStalled;
            if (!_peers.TryTakeEvent(out var e, hasRoom ? PeerLane.Bulk : PeerLane.Control))
            {
                return !hasRoom;
            }
            Take(now, e);
        }
        return true;
    }

    private void Take(Instant now, in PeerEvent e)
    {
        switch (e.Kind)
        {
            case PeerEventKind.LinkUp:
                _stalls.LinkChanged(e);
                _membership.LinkUp(now, e);
                if (_membership.Admits(e))
                {
                    _host.LinkUp(now, e.From);
                }
                if (e.Lane == PeerLane.Control)
                {
                    _host.Measure(e.From);
                    _disks.LinkUp(e.From);
                    _values.LinkChanged(e);
                    _node.Observer.Link(e.From, true, null);
                }
                break;
            case PeerEventKind.LinkDown:
                _stalls.LinkChanged(e);
                if (e.Lane == PeerLane.Control)
                {
                    _host.LinkDown(now, e.From);
                    _membership.LinkDown(e.From);
                    _values.LinkChanged(e);
                    _node.Observer.Link(e.From, false, e.Reason);
                }
                else if (e.Lane == PeerLane.Bulk)
                {
                    _snapshots.LinkDown(now, e.From);
                }
                break;
            default:
                TakePacket(now, e);
                break;
        }
    }

    private void TakePacket(Instant now, in PeerEvent e)
    {
        switch (PacketStart.KindOf(e.Frame.Span))
        {
            case PacketKind.Membership:
                CountUnlessSound(_membership.Take(now, e));
                break;
            case PacketKind.Group:
                break; // This node does not run that group yet. The peer asks again.
            case var _ when !_membership.Admits(e):
                break; // If both nodes are members, one of them does not know it yet. The message comes again.
            case PacketKind.EffectSum:
                CountUnlessSound(_divergence.Take(e.From, e.Frame));
                break;
            case PacketKind.DiskAlarm:
                CountUnlessSound(_disks.Take(e.From, e.Frame));
                break;
            case PacketKind.Snapshot:
                RefuseUnlessSound(_snapshots.Take(now, e.From, e.Frame), e.From, "snapshots");
                break;
            case PacketKind.LeaderQuery:
                RefuseUnlessSound(_leaderQueries.Take(now, e.From, e.Frame), e.From, "leader queries");
                break;
            case PacketKind.Value:
                RefuseUnlessSound(_values.Take(e.From, e.Frame), e.From, "values");
                break;
            case PacketKind.Log when _values.IsStalled && e.Lane != PeerLane.Control && !HasRoom:
                break; // The peer repeats it.
            case PacketKind.Log:
                _host.TakePacket(now, e.From, e.Lane == PeerLane.Control ? e.Frame : _copier.Keep(e.Frame));
                break;
            case var kind:
                RefuseUnlessSound(false, e.From, $"unknown kind {(byte)kind}");
                break;
        }
    }

    private void CountUnlessSound(bool isSound)
    {
        if (!isSound)
        {
            _host.CountMalformedPacket();
        }
    }

    private void RefuseUnlessSound(bool isSound, NodeId from, string what)
    {
        if (!isSound)
        {
            CountUnlessSound(false);
            _peers.Refuse(from, $"malformed packet ({what}): the peer speaks another format or is of another cluster");
        }
    }

    private void TakeRequests(Instant now)
    {
        while (_leaderQueries.HasRoom && _queues.LeaderQueries.TryTake(out var lease))
        {
            _leaderQueries.Add(lease, now);
        }
        var room = _host.NoSpace is null ? _node.Service.Room : CommandRoom.None;
        TakeHeldCommands(now, room);
        while (_commands.HasRoom && _held.Count < _options.OutstandingMax && _queues.Commands.TryTake(out var write))
        {
            // Commands that free space are sent, because other members may have room for them.
            if (room == CommandRoom.Enough || !_node.Service.TakesSpace(write.Command.Span))
            {
                _commands.Add(write, now, _feed.Batch);
            }
            else if (room == CommandRoom.Soon)
            {
                _held.Add(write, now);
            }
            else
            {
                write.Fail(Failure.NoSpace);
            }
        }
        while (WaitingReads < _options.WaitingReadsMax && _queues.Reads.TryTake(out var read))
        {
            _reads.Add(read, now);
        }
    }

    private void TakeHeldCommands(Instant now, CommandRoom room)
    {
        if (room == CommandRoom.None)
        {
            _held.FailAll(Failure.NoSpace);
        }
        while (room == CommandRoom.Enough && _commands.HasRoom && _held.TryTake(out var write))
        {
            _commands.Add(write, now, _feed.Batch);
        }
        _held.Expire(now);
    }

    private void ReportAlarms()
    {
        if (_host.NoSpace != _space)
        {
            _space = _host.NoSpace;
            _node.Observer.Space(_space);
        }
        if (_host.Damaged is { } damage && damage != _damage)
        {
            _damage = damage;
            _node.Observer.Damage(damage);
        }
    }
}
