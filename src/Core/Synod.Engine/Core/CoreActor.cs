using Synod.Engine.DiskSpace;
using Synod.Engine.Divergence;
using Synod.Engine.Leaders;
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
    private static readonly TimeSpan BusyTick = TimeSpan.FromMilliseconds(1);

    private readonly NodeContext _node;
    private readonly LogHost _host;
    private readonly MembershipExchange _membership;
    private readonly SnapshotExchange _snapshots;
    private readonly ValueExchange _values;
    private readonly DiskSpaceExchange _disks;
    private readonly FullStateExchange _fullStates;
    private readonly DivergenceExchange _divergence;
    private readonly ClientRequests _requests;
    private readonly PeerInput _peers;
    private readonly ApplyFeed _feed;
    private readonly OwnStalls _stalls;
    private readonly Succession _succession;
    private readonly JournalAlarms _alarms;
    private readonly LoadGauge _load = new();

    public CoreActor(NodeContext node, LogHost host, MembershipExchange membership, SnapshotExchange snapshots)
    {
        _node = node;
        _host = host;
        _membership = membership;
        _snapshots = snapshots;
        _values = new ValueExchange(node, host, snapshots);
        _stalls = new OwnStalls(node, host, _values);
        _feed = new ApplyFeed(node, host, _stalls);
        _succession = new Succession(node, host, _stalls);
        _alarms = new JournalAlarms(host, node.Observer);
        _disks = new DiskSpaceExchange(node.Options, node.Peers);
        _disks.Reconfigure(host.Configuration);
        _divergence = new DivergenceExchange(
            node.Options, host.Configuration, node.Queues.EffectSums, node.Peers, host.ChosenUpTo);
        _requests = new ClientRequests(node, host, _feed, _disks);
        _fullStates = new FullStateExchange(node.Peers, node.Service.FullPeersChanged);
        _peers = new PeerInput(node, host, membership, _requests, snapshots, _values, _disks, _divergence, _fullStates);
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
    public int Waiting => _requests.Count;

    /// <inheritdoc cref="CommandSender.Numbers"/>
    public (ulong Asked, ulong Ended) Commands => _requests.Commands.Numbers;

    /// <summary>Commands that ended without a known outcome.</summary>
    public long CommandsGivenUp => _requests.Commands.GivenUp;

    private bool IsActive => _membership.Own.IsActive;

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
        _requests.Stop();
        _membership.Stop();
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
        _host.BeginTurn(now, stepMax: _node.Options.Replica.HeartbeatInterval * 2);
        _host.TakeJournalEvents(now);
        if (Fault is not null)
        {
            return Instant.Never;
        }
        _requests.Commands.IsHeld = _feed.IsApplyBehind;
        _values.Turn(now);
        var more = _peers.TakeEvents(now);
        _membership.Turn(now, mayWaitForDisk);
        _divergence.Turn();
        _disks.Turn(now, _host.NoSpace is not null);
        _requests.Take(now);
        var next = Instant.Min(_membership.Own.Next, _disks.Next);
        // A member that applies nothing would not notice that the others have made room.
        var isFull = _node.Service.IsFull && IsActive && !IsStalled && !IsApplyStalled && _host.NoSpace is null
            && _host.Leader != NodeId.None;
        next = Instant.Min(next, _fullStates.Turn(now, isFull));
        if (IsActive)
        {
            next = Instant.Min(next, TurnReplica(now));
        }
        if (!_membership.PassesReleaseGuard())
        {
            return Instant.Never;
        }
        _requests.Expire(now, IsActive);
        var items = _host.Output.Records.Count + _host.Output.Decrees.Count + Waiting;
        if (_host.IsLeading && !_host.HasNextConfiguration)
        {
            _feed.Post(now); // The apply actor answers clients while this thread sends Chosen to the peers.
        }
        _host.EndTurn(now);
        _load.Add(now, items, _host.SentBytes);
        if (Fault is null && _host.TryReconfigure())
        {
            _divergence.Reconfigure(_host.Configuration, _host.ChosenUpTo);
            _disks.Reconfigure(_host.Configuration);
            _membership.Reconfigured();
        }
        _snapshots.Offer(now);
        _feed.Post(now); // After a change of members, because a linearizable read must see the new list.
        _alarms.Report();
        next = Instant.Min(next, _requests.EndTurn(now));
        more |= _feed.HasWork || _node.Queues.Reads.Count > 0;
        return more ? Instant.Min(next, now + BusyTick) : next;
    }

    private Instant TurnReplica(Instant now)
    {
        _host.Delays.Measure(now);
        _node.Sessions.LinkProgress = _host.Delays.Progress;
        _succession.Turn(now);
        _host.IsElectable = _succession.IsElectable(now);
        var snapshotsNext = _snapshots.Turn(now, _feed.Batch, _requests.LogHasRoom || _values.IsStalled);
        _host.CatchUpPaused = _node.Queues.Batches.Count > _node.Queues.Batches.Limit / 2 || _snapshots.IsReceiving;
        _requests.Commands.Turn(now, _feed.Batch);
        while (_node.Queues.LeadershipTransfers.TryTake(out var to))
        {
            _host.TransferLeadership(now, to);
        }
        var leasesNext = _requests.LeaderQueries.Turn(now);
        if (_requests.Reads.TryBegin(now, out var request))
        {
            _host.RequestRead(now, request);
        }
        var next = Instant.Min(Instant.Min(_host.Finish(now, _node.Draws.Next()), leasesNext), snapshotsNext);
        HearEvents(now);
        _feed.TakeOutput(_requests.Reads);
        return _requests.Reads.CanBegin ? now : next;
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
            _requests.Commands.LeaderChanged(now);
        }
    }
}
