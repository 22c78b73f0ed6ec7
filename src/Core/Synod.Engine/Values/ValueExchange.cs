using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine.Log;
using Synod.Engine.Snapshots;
using Synod.Paxos;

namespace Synod.Engine.Values;

/// <summary>
/// The core actor's part in <see cref="ValueRepair"/>. It carries the packets, and notices that the apply actor waits
/// long for a value.
/// </summary>
internal sealed class ValueExchange(NodeContext node, LogHost host, SnapshotExchange snapshots)
{
    private readonly ByteWriter _packet = new(64);
    private readonly List<NodeId> _connected = [];
    private Instant _longFrom = Instant.Never;
    private ulong _stalledAt;

    /// <summary>Whether a command waits for a value, as of this turn.</summary>
    public bool IsStalled => _stalledAt != 0;

    /// <summary>Whether the stall has lasted an election timeout. A leader could not renew leases.</summary>
    public bool IsStalledLong { get; private set; }

    /// <summary>Takes a LinkUp or a LinkDown of the control lane.</summary>
    public void LinkChanged(in PeerEvent e)
    {
        _connected.Remove(e.From);
        if (e.Kind == PeerEventKind.LinkUp)
        {
            _connected.Add(e.From);
        }
    }

    /// <returns>False if the packet is malformed.</returns>
    public bool Take(NodeId from, ReadOnlyMemory<byte> frame)
    {
        var isSound = ValuePacket.TryRead(frame, node.Options.ClusterId, out var packet);
        if (isSound)
        {
            node.Queues.ValuesIn.TryPost(new ValueMessage(from, packet)); // Without room, the request is repeated.
        }

        return isSound;
    }

    public void Turn(Instant now)
    {
        var stalledAt = node.Sessions.StalledAt;
        if (stalledAt != _stalledAt)
        {
            (_stalledAt, IsStalledLong) = (stalledAt, false);
            _longFrom = IsStalled ? now + node.Options.Replica.ElectionTimeout : Instant.Never;
        }

        while (node.Queues.ValuesOut.TryTake(out var message))
        {
            Send(message);
        }

        IsStalledLong |= now >= _longFrom;
    }

    private void Send(in ValueMessage message)
    {
        if (message.NeedsSnapshot)
        {
            snapshots.OfferCovering(message.Peer, message.Packet.StalledAt);
            return;
        }

        _packet.Clear();
        message.Packet.Write(_packet, node.Options.ClusterId);
        foreach (var peer in _connected)
        {
            if (message.Peer == peer || (message.Peer == NodeId.None && host.Configuration.IsMember(peer)))
            {
                node.Peers.TrySend(peer, PeerLane.Bulk, _packet.Span);
            }
        }
    }
}
