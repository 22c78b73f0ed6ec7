using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Node.Stores.Logs;

/// <summary>The links of a log that must reach no other member.</summary>
internal sealed class NoPeers : IPeers
{
    public bool TrySend(NodeId to, PeerLane lane, ReadOnlySpan<byte> frame) => false;

    public bool TryTakeEvent(out PeerEvent e, PeerLane upTo = PeerLane.Bulk)
    {
        e = default;
        return false;
    }

    public void Refuse(NodeId peer, string reason)
    {
        // There is no connection to close.
    }
}
