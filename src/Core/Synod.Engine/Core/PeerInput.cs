using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine.DiskSpace;
using Synod.Engine.Divergence;
using Synod.Engine.Log;
using Synod.Engine.Membership;
using Synod.Engine.Snapshots;
using Synod.Engine.Values;
using Synod.Paxos;

namespace Synod.Engine.Core;

/// <summary>Passes each event of the links to the part of the core actor that it concerns.</summary>
internal sealed class PeerInput(
    NodeContext node, LogHost host, MembershipExchange membership, ClientRequests requests, SnapshotExchange snapshots,
    ValueExchange values, DiskSpaceExchange disks, DivergenceExchange divergence, FullStateExchange fullStates)
{
    private const int EventsPerTurn = 512;

    private readonly PacketCopier _copier = new();

    /// <returns>Whether further events may wait.</returns>
    public bool TakeEvents(Instant now)
    {
        for (var i = 0; i < EventsPerTurn; i++)
        {
            // With a stalled disk or a busy state machine, only data of peers waits. Heartbeats must still be answered.
            // A state machine that waits for a value needs the bulk lane to go on.
            var hasRoom = requests.LogHasRoom || values.IsStalled;
            if (!node.Peers.TryTakeEvent(out var e, hasRoom ? PeerLane.Bulk : PeerLane.Control))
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
                membership.LinkUp(now, e);
                if (membership.Admits(e))
                {
                    host.LinkUp(now, e.From);
                }
                if (e.Lane == PeerLane.Control)
                {
                    host.Delays.Add(e.From);
                    disks.LinkUp(e.From);
                    fullStates.LinkChanged(e);
                    values.LinkChanged(e);
                    node.Observer.Link(e.From, true, null);
                }
                break;
            case PeerEventKind.LinkDown:
                if (e.Lane == PeerLane.Control)
                {
                    host.LinkDown(now, e.From);
                    membership.LinkDown(e.From);
                    fullStates.LinkChanged(e);
                    values.LinkChanged(e);
                    node.Observer.Link(e.From, false, e.Reason);
                }
                else if (e.Lane == PeerLane.Bulk)
                {
                    snapshots.LinkDown(now, e.From);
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
                CountUnlessSound(membership.Take(now, e));
                break;
            case PacketKind.Group:
                break; // This node does not run that group yet. The peer asks again.
            case var _ when !membership.Admits(e):
                break; // If both nodes are members, one of them does not know it yet. The message comes again.
            case PacketKind.EffectSum:
                CountUnlessSound(divergence.Take(e.From, e.Frame));
                break;
            case PacketKind.DiskAlarm:
                CountUnlessSound(disks.Take(e.From, e.Frame));
                break;
            case PacketKind.FullState:
                CountUnlessSound(fullStates.Take(now, e.From, e.Frame));
                break;
            case PacketKind.Snapshot:
                RefuseUnlessSound(snapshots.Take(now, e.From, e.Frame), e.From, "snapshots");
                break;
            case PacketKind.LeaderQuery:
                RefuseUnlessSound(requests.LeaderQueries.Take(now, e.From, e.Frame), e.From, "leader queries");
                break;
            case PacketKind.Value:
                RefuseUnlessSound(values.Take(e.From, e.Frame), e.From, "values");
                break;
            case PacketKind.Log when values.IsStalled && e.Lane != PeerLane.Control && !requests.LogHasRoom:
                break; // The peer repeats it.
            case PacketKind.Log:
                host.TakePacket(now, e.From, e.Lane == PeerLane.Control ? e.Frame : _copier.Keep(e.Frame));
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
            host.CountMalformedPacket();
        }
    }

    private void RefuseUnlessSound(bool isSound, NodeId from, string what)
    {
        if (!isSound)
        {
            CountUnlessSound(false);
            node.Peers.Refuse(
                from, $"malformed packet ({what}): the peer speaks another format or is of another cluster");
        }
    }
}
