using System.Collections.Concurrent;
using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Node.Machines;
using Synod.Paxos;

namespace Synod.Node.Proofs;

/// <summary>Sends and takes the packets of proofs, and probes the lanes. Any thread may use it.</summary>
internal sealed class ProofLinks
{
    /// <summary>Each member has one open question. A packet that is dropped is repeated.</summary>
    private const int PacketsMax = 4 * Configuration.MembersMax;

    private readonly Machine _machine;
    private readonly IPeers _links;
    private readonly NodeId _self;

    /// <summary>The set of lanes that are up.</summary>
    private readonly ConcurrentDictionary<(NodeId Peer, PeerLane Lane), bool> _lanes = new();
    private readonly ConcurrentDictionary<(NodeId Peer, PeerLane Lane), AwaitedProbe> _awaited = new();
    private bool _isRelieved;

    public ProofLinks(Machine machine, IPeers links, NodeId self)
    {
        _machine = machine;
        _links = links;
        _self = self;
        Inbox = new Mailbox<(NodeId, ProofPacket)>(PacketsMax, HasWork.Set);
        DrainInbox = new Mailbox<(NodeId, ProofPacket)>(PacketsMax, HasDrainWork.Set);
        Standings = new Standings(self);
    }

    private sealed record AwaitedProbe(ulong Number, TaskCompletionSource<bool> Arrived);

    public Signal HasWork { get; } = new();

    /// <summary>The questions and answers that have arrived.</summary>
    public Mailbox<(NodeId From, ProofPacket Packet)> Inbox { get; }

    public Signal HasDrainWork { get; } = new();

    public Mailbox<(NodeId From, ProofPacket Packet)> DrainInbox { get; }

    /// <summary>When each member has last sent a <see cref="WaitNotice"/>. The reader removes old entries.</summary>
    public ConcurrentDictionary<(NodeId Member, uint Store), Instant> Waits { get; } = new();

    public Standings Standings { get; }

    /// <summary>Whether a <see cref="ReliefNotice"/> has arrived since the last call.</summary>
    public bool TakeRelief() => Interlocked.Exchange(ref _isRelieved, false);

    public bool IsLinked(NodeId peer) => _lanes.ContainsKey((peer, PeerLane.Control));

    /// <summary>Sends a question or an answer, also to this node.</summary>
    public void Send(NodeId to, ProofPacket packet)
    {
        if (to == _self)
        {
            Deliver(_self, packet);
        }
        else
        {
            _links.TrySend(to, PeerLane.Control, packet.Write().Span);
        }
    }

    /// <summary>Sends a packet unless the member is not connected.</summary>
    public void SendIfLinked(NodeId to, ProofPacket packet)
    {
        if (to == _self || IsLinked(to))
        {
            Send(to, packet);
        }
    }

    /// <summary>Tells the peers this node's standing. Call it regularly, because a packet can be lost.</summary>
    public void SendStanding()
    {
        if (Standings.Notice is { } notice)
        {
            foreach (var peer in _lanes.Keys.Select(static lane => lane.Peer).Distinct().Order())
            {
                SendIfLinked(peer, notice);
            }
        }
    }

    /// <summary>Lets a peer send a long message. The task never ends if the request or that message is lost.</summary>
    public Task<bool> ProbeAsync(NodeId peer, PeerLane lane)
    {
        if (!_lanes.ContainsKey((peer, lane)) || !IsLinked(peer))
        {
            return Task.FromResult(false);
        }
        var probe = new AwaitedProbe(_machine.NextRandom(), new(TaskCreationOptions.RunContinuationsAsynchronously));
        _awaited[(peer, lane)] = probe;
        Send(peer, new LaneRequest(probe.Number, lane));
        return probe.Arrived.Task;
    }

    /// <summary>Sees every event of the links.</summary>
    /// <returns>Whether the event is for no store.</returns>
    public bool TryKeep(in PeerEvent e)
    {
        if (e.Kind != PeerEventKind.Frame)
        {
            Follow(e);
            return false;
        }
        if (PacketStart.KindOf(e.Frame.Span) != PacketKind.Membership
            || ProofPacket.Read(e.From, e.Frame) is not { } packet)
        {
            return false;
        }
        if (packet is LaneRequest request)
        {
            SendProbe(e.From, request);
        }
        else if (packet is not LaneProbe)
        {
            Deliver(e.From, packet);
        }
        else if (_awaited.TryGetValue((e.From, e.Lane), out var awaited) && awaited.Number == packet.Number)
        {
            awaited.Arrived.TrySetResult(true);
        }
        return true;
    }

    private void Deliver(NodeId from, ProofPacket packet)
    {
        if (packet is StandingNotice notice)
        {
            Standings.Set(from, notice.Standing);
        }
        else if (packet is ReliefNotice)
        {
            Volatile.Write(ref _isRelieved, true);
        }
        else if (packet is WaitNotice wait)
        {
            Waits[(from, wait.Store)] = _machine.Now;
        }
        else
        {
            var inbox = packet is DrainRequest or DrainAnswer ? DrainInbox : Inbox;
            inbox.TryPost((from, packet));
        }
    }

    private void Follow(in PeerEvent e)
    {
        if (e.Lane == PeerLane.Control)
        {
            Standings.Forget(e.From);
        }
        if (e.Kind == PeerEventKind.LinkUp)
        {
            _lanes[(e.From, e.Lane)] = true;
        }
        else
        {
            _lanes.TryRemove((e.From, e.Lane), out _);
        }
        if (_awaited.TryRemove((e.From, e.Lane), out var lost))
        {
            lost.Arrived.TrySetResult(false);
        }
    }

    private void SendProbe(NodeId to, LaneRequest request) =>
        _links.TrySend(to, request.Lane, new LaneProbe(request.Number, request.Lane).Write().Span);
}
