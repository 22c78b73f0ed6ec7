using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Registers;
using Synod.Registers.Requests;
using Synod.Registers.Values;

namespace Synod.Node.Stores.Registers.Calls;

/// <summary>
/// Takes each <see cref="CallPacket"/> out of the links of the registers, on their core actor. It executes the requests
/// of members without a vote, each at most once.
/// </summary>
/// <param name="links">The links. Any thread must be able to send.</param>
/// <param name="voter">Returns this node's registers while they should get such requests, and otherwise null.</param>
/// <param name="time">The clock.</param>
/// <param name="seed">A random number. Otherwise a late packet could match one from after a restart.</param>
internal sealed class CallLinks(IPeers links, Func<IRegisterNode?> voter, TimeProvider time, ulong seed) : IPeers
{
    private readonly Dictionary<NodeId, (ulong Session, ulong LastTicket)> _callers = [];
    private ulong _session = seed / 2;

    public VoterCalls Voters { get; } = new(links, time, firstTicket: seed / 2);

    public bool TrySend(NodeId to, PeerLane lane, ReadOnlySpan<byte> frame) => links.TrySend(to, lane, frame);

    public LinkDelay DelayOf(NodeId peer, PeerLane lane) => links.DelayOf(peer, lane);

    public void Refuse(NodeId peer, string reason) => links.Refuse(peer, reason);

    public bool TryTakeEvent(out PeerEvent e, PeerLane upTo = PeerLane.Bulk)
    {
        while (links.TryTakeEvent(out e, upTo))
        {
            if (e is { Kind: not PeerEventKind.Frame, Lane: PeerLane.Data })
            {
                SetLink(e.From, e.Kind == PeerEventKind.LinkUp);
            }
            if (PacketStart.KindOf(e.Frame.Span) != PacketKind.RegisterCall)
            {
                return true;
            }
            if (CallPacket.Read(e.Frame) is { } packet)
            {
                Take(e.From, packet);
            }
            else
            {
                links.Refuse(e.From, "malformed packet (register calls): the peer speaks another format");
            }
        }
        return false;
    }

    private void SetLink(NodeId peer, bool isUp)
    {
        _callers.Remove(peer);
        if (isUp)
        {
            _session++;
            _callers.Add(peer, (_session, 0));
        }
        Voters.SetLink(peer, isUp);
    }

    private void Take(NodeId from, CallPacket packet)
    {
        if (!_callers.TryGetValue(from, out var caller))
        {
            return;
        }
        switch (packet.Step)
        {
            case CallStep.Search when voter() is not null:
                links.TrySend(from, PeerLane.Data, new CallPacket(CallStep.Offer, caller.Session).Encode());
                break;
            case CallStep.Request when packet.Session == caller.Session && packet.Ticket > caller.LastTicket:
                _callers[from] = (caller.Session, packet.Ticket);
                Execute(from, packet);
                break;
            case CallStep.Offer:
                Voters.TakeOffer(from, packet.Session);
                break;
            case CallStep.Answer:
                Voters.TakeAnswer(from, packet.Ticket, ValueAnswer.Read(packet.Data));
                break;
            default:
                break;
        }
    }

    private void Execute(NodeId from, CallPacket packet)
    {
        var request = ValueRequests.Create(packet.Key, packet.Data, answer => links.TrySend(
            from, PeerLane.Data, new CallPacket(CallStep.Answer, 0, packet.Ticket, Data: answer.Encode()).Encode()));
        if (voter() is { } registers && (packet.Data.IsEmpty || ValueChanges.Understands(packet.Data.Span)))
        {
            registers.Submit(request);
        }
        else
        {
            request.Fail(RegisterFailure.NotServing);
        }
    }
}
