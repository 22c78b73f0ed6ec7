using Synod.Contracts;
using Synod.Engine.Lifecycle;
using Synod.Engine.Log;
using Synod.Engine.Proofs;
using Synod.Paxos;
using Synod.Storage.Identity;

namespace Synod.Engine.Membership;

/// <summary>
/// The core actor's part in membership. It spreads the member list, keeps strangers away from the replica, and
/// proposes the changes that <see cref="MemberChangeRules"/> and <see cref="LeaderSteps"/> decide on.
/// </summary>
internal sealed class MembershipExchange
{
    /// <summary>A group that has no leader for so many election timeouts no longer delays a promotion.</summary>
    private const int LeaderlessTimeoutsMax = 3;

    private readonly NodeContext _node;
    private readonly MemberBoard _board;
    private readonly LogHost _host;
    private readonly PeerIdentities _peers;
    private readonly OperatorChanges _changes;
    private readonly ChangeProgress _progress;
    private readonly ChangeWatch _watch;
    private readonly ChangeGate _gate;
    private readonly OverdueStep _overdue;
    private readonly ReleaseGuard _releases = new();

    /// <summary>Null in groups other than 0.</summary>
    private readonly StoreExchange? _stores;
    private readonly PresenceTracker? _presence;
    private readonly GateExchange? _releaseGate;
    private readonly Slot _durableAtStart;
    private MemberVerdict? _verdict;
    private Instant _decideAt;
    private Instant _viewExpiresAt;

    public MembershipExchange(NodeContext node, LogHost host, DataDirectory directory)
    {
        (_node, _board, _host) = (node, node.Members, host);
        _durableAtStart = node.State.MachineUpTo;
        Own = new OwnMembership(node, host, directory);
        _peers = new PeerIdentities(node.Options, node.Peers);
        _progress = new ChangeProgress(node.Options, _board, node.Peers);
        _watch = new ChangeWatch(_board, node.Options.Replica.ElectionTimeout);
        _stores = node.Options.Group == 0 ? new StoreExchange(node.Options, _board, node.Peers) : null;
        if (node.Options.Group == 0 && _board.Gate.IsInUse)
        {
            _releaseGate = new GateExchange(node.Options, _board, node.Peers);
        }
        if (node.Options.Autopilot is { } autopilot)
        {
            (_presence, _board.HasSettled) = (new PresenceTracker(node.Options, autopilot, _board, node.Peers), false);
        }
        _gate = new ChangeGate(_board);
        _overdue = new OverdueStep(node.Options.Replica.ElectionTimeout);
        var votes = new GroupVotes(_board, _progress, peer => peer != node.Options.Self && !IsSilent(peer));
        _changes = new OperatorChanges(node, _gate, votes, (now, list) => Propose(now, list, host.WayToLeader));
        Reconfigured();
    }

    public OwnMembership Own { get; }

    /// <summary>Why the node must stop, or null.</summary>
    public string? Fault => Own.Fault ?? _releases.Refusal;

    /// <summary>The list of the replica's configuration; null while the log catches up with a newer list.</summary>
    private MemberList? Current => _board.List is { } list && list.Number == _host.Configuration.Number ? list : null;

    /// <summary>Whether this node and the peer of an event are both members, with the right data directories.</summary>
    public bool Admits(in PeerEvent e) => Own.IsActive && !_peers.IsStranger(_board.List!, e.From, e.Lane);

    public void LinkUp(Instant now, in PeerEvent e)
    {
        var isNewDirectory = _peers.LinkUp(now, e);
        Own.LinkUp(e);
        if (e.Lane == PeerLane.Control)
        {
            _releases.LinkUp(e.From, e.FeatureLevel);
            _progress.LinkUp();
            _releaseGate?.LinkUp(e.From, e.FeatureLevel);
            _stores?.LinkUp(e.From);
            _presence?.LinkUp(e.From);
        }
        if (isNewDirectory && Own.IsActive && !Admits(e) && _board.List!.Find(e.From)?.Incarnation > 0)
        {
            _node.Observer.IdentityRefused(
                e.From,
                "its data directory was wiped or replaced. If it is empty, a quorum of the others refills it. If a "
                + "majority has lost its data, use synod recover --from-node DIR or synod restore FILE");
        }
    }

    public void LinkDown(NodeId peer)
    {
        _peers.LinkDown(peer);
        _releases.LinkDown(peer);
        _watch.LinkDown(peer);
        _releaseGate?.LinkDown(peer);
        _stores?.LinkDown(peer);
        _presence?.LinkDown(peer);
    }

    /// <returns>False if the packet is malformed.</returns>
    public bool Take(Instant now, in PeerEvent e)
    {
        if (StoreReportPacket.Read(e.Frame) is { } stores)
        {
            if (Admits(e))
            {
                _stores?.Take(e.From, stores);
            }
            return true;
        }
        if (MemberNote.Read(e.Frame) is { } note)
        {
            if (Admits(e))
            {
                _presence?.Take(e.From, note);
            }
            return true;
        }
        if (!MemberListPacket.TryRead(e.Frame, out var packet))
        {
            Own.TakeBootstrapPacket(e.From, e.Frame);
            return BootstrapPacket.TryRead(e.Frame, out _);
        }
        switch (packet.Message)
        {
            case MemberListMessage.Chosen:
                Own.Adopt(packet.List!);
                _node.Peers.TrySend(e.From, PeerLane.Control, Own.Answer.ToBytes());
                break;
            case MemberListMessage.Proposal when Admits(e) && e.From != _host.Leader:
                Propose(now, packet.List!, _host.Leader);
                break;
            case MemberListMessage.Group or MemberListMessage.LeaderlessGroup when Admits(e):
                _progress.Take(e.From, packet);
                break;
            case MemberListMessage.Format when Admits(e):
                _releaseGate?.TakeReport(e.From);
                break;
            case MemberListMessage.Known or MemberListMessage.Application:
                _peers.Take(e.From, packet);
                break;
        }
        return true;
    }

    /// <summary>The replica has entered a configuration.</summary>
    public void Reconfigured()
    {
        if (MemberListCodec.Read(_host.Configuration.Attachment.Bytes) is { } list)
        {
            Own.Adopt(QuorumRecovery.ListAfter(list, _board.List));
            _changes.Chosen(list);
            _progress.Reconfigured();
            _watch.Notice(_host.Configuration.Number);
        }
    }

    /// <summary>One turn. It needs no timer, because the core has a turn at every heartbeat.</summary>
    public void Turn(Instant now, bool mayWaitForDisk)
    {
        while (_board.Offers.TryTake(out var offered))
        {
            Own.Adopt(offered.List, offered.HasQuorum);
        }
        if (mayWaitForDisk)
        {
            Own.Turn(now);
        }
        if (Own.IsActive)
        {
            _peers.SendList(now, _board.List!);
            _progress.Send(now, _board.List!);
            _stores?.Turn(now, _board.List!);
            _presence?.Turn(now);
            if (_releaseGate?.Turn(now, _host.IsLeading ? Current : null, Own.DataFormat) == true)
            {
                _node.Wakes.Apply();
            }
            QuorumRecovery.Turn(now, _board.List!, _node.Options.Self, _host, _durableAtStart);
        }
        var verdict = _board.Proofs?.Last;
        if (now >= _decideAt || !ReferenceEquals(verdict, _verdict))
        {
            _verdict = verdict;
            _decideAt = now + _node.Options.Replica.HeartbeatInterval / 2;
            Decide(now);
        }
    }

    public void Stop()
    {
        _board.View = _board.RecentView = null;
        _board.BeforeChange = null;
        _changes.Stop();
    }

    /// <summary>
    /// Whether the releases of the members allow this node to go on. Call it before a turn sends its messages, because
    /// the session that shows the present announcements also releases the first commands.
    /// </summary>
    public bool PassesReleaseGuard()
    {
        if (!_releases.HasDecided && _node.Options.Group == 0 && _node.Sessions.Session != 0)
        {
            _releases.Decide(_node.Sessions.MembersOf(_board.List));
        }
        return _releases.Refusal is null;
    }

    private void Decide(Instant now)
    {
        _watch.Notice(_host.Configuration.Number);
        var view = _board.View = Current is { } list && _host.WayToLeader != NodeId.None ? ViewOf(now, list) : null;
        if (view is not null || now >= _viewExpiresAt)
        {
            _board.RecentView = view;
            _viewExpiresAt = now + _node.Options.Replica.ElectionTimeout * LeaderlessTimeoutsMax;
        }
        _watch.Turn(now, _board.RecentView);
        _changes.Turn(now, view);
        _presence?.Count(now, view);
        // Without the list of group 0, another group would take the steps of group 0.
        if (_host.IsLeading && view is not null && (_board.Followed is null || view.Target is not null))
        {
            TakeLeaderStep(now, view);
        }
        if (_overdue.Take(now, _host.IsLeading ? null : view) is { } step)
        {
            Propose(now, step, _host.WayToLeader);
        }
    }

    /// <summary>Only a promotion needs a proof. A voter that has lost its disk, or is stopped, goes anyway.</summary>
    private void TakeLeaderStep(Instant now, MembershipView view)
    {
        if (view.Verdict is not null && LeaderSteps.Next(view.WithoutVerdict()) is { } wanted && view.AddsVoter(wanted))
        {
            _gate.AskFor(now, view.List, wanted); // A learner that has failed its proof gets another chance.
        }
        if (LeaderSteps.Next(view) is not { } next)
        {
            return;
        }
        if (view.AddsVoter(next) && _gate.RefusalOf(now, view.List, next) is not null)
        {
            _gate.AskFor(now, view.List, next);
        }
        else
        {
            Propose(now, next, _host.Leader);
        }
    }

    private MembershipView ViewOf(Instant now, MemberList list)
    {
        var (stores, pausing) = (_board.Catalogue, (_board.Followed ?? _board).Pausing);
        // The report of the object store includes its chunks. Votes wait only for its metadata.
        var holders = _board.ChunkHolders is { } own && own.Under == list.Voters.Number ? own.Members : null;
        var isChanging = _stores is not null && stores.NeedsPreviousVoters(list);
        return new(list, [.. _host.Configuration.Members.Where(m => _host.KeepsUp(m) && !pausing.Contains(m))])
        {
            Applicants = _peers.Applicants(now, list),
            Groups = [.. _board.Groups.Select(static group => group.RecentView)],
            GroupLists = _progress.GroupLists,
            Stores = stores,
            AreRegistersChanging =
                isChanging && (holders is null || stores.NeedsPreviousVoters(list, StoreName.Objects)),
            ChunkHolders = isChanging ? holders ?? [] : null,
            Silent = isChanging ? [.. list.Members.Select(static member => member.Id).Where(IsSilent)] : [],
            Content = _board.Content is { } content && content.Under == list.Number ? content : null,
            Verdict = _gate.HeldAt(now),
            Target = _board.Followed?.List,
            Presence = _presence?.Presence,
        };
    }

    /// <summary>All heartbeats pause after a change of members.</summary>
    private bool IsSilent(NodeId member) =>
        member != _node.Options.Self && _board.BeforeChange is null && _host.LastHeartbeatOf(member) is null;

    private void Propose(Instant now, MemberList next, NodeId via)
    {
        if (via != NodeId.None && !_host.IsLeading)
        {
            var packet = new MemberListPacket(MemberListMessage.Proposal, next);
            _node.Peers.TrySend(via, PeerLane.Control, packet.ToBytes());
        }
        else if (Current is { } list && _host.CanTakeInput && ViewOf(now, list).WithoutVerdict().Allows(next))
        {
            _host.ProposeConfiguration(now, next.ToConfiguration());
        }
    }
}
