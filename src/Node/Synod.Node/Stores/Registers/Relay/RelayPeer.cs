using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;

namespace Synod.Node.Stores.Registers.Relay;

/// <summary>What the relay knows of another member, and the packet that it fills for it.</summary>
internal sealed class RelayPeer(NodeId id, IPeers links, ulong ownRun)
{
    /// <summary>A packet is sent when it has this size.</summary>
    private const int PacketBytesMax = 64 << 10;

    private ByteWriter _packet = new();

    public NodeId Id => id;

    public bool IsLinked { get; set; }

    /// <summary>Its last status on this link; null if there is none, or if the peer has become silent.</summary>
    public RelayItem? Status { get; set; }

    public ulong Run { get; set; }

    public Instant HeardAt { get; set; }

    /// <summary>Until then, the other members may not have reported its last messages.</summary>
    public Instant UnsteadyUntil { get; set; }

    /// <summary>Whether it was late with an answer. Later messages wait for it only if the majority needs it.</summary>
    public bool IsLate { get; set; }

    public void Add(in RelayItem item)
    {
        if (!IsLinked)
        {
            return;
        }
        if (_packet.Length == 0)
        {
            RelayPacket.Begin(_packet, ownRun);
        }
        RelayPacket.Write(_packet, item);
        if (_packet.Length >= PacketBytesMax)
        {
            Flush();
            _packet = new ByteWriter(); // Otherwise each peer would keep the memory of the longest message.
        }
    }

    /// <summary>A packet that the link drops is not sent again. The peer notices the gap in the numbers.</summary>
    public void Flush()
    {
        if (_packet.Length > 0 && IsLinked)
        {
            links.TrySend(id, PeerLane.Bulk, _packet.Span);
        }
        _packet.Clear();
    }
}
