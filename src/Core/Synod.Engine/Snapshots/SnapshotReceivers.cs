using Synod.Engine.Log;
using Synod.Paxos;

namespace Synod.Engine.Snapshots;

/// <summary>Follows the peers that catch up from a snapshot of this node. The core actor updates it.</summary>
internal sealed class SnapshotReceivers
{
    private readonly List<NodeId> _peers = [];
    private ulong _leastChosen = ulong.MaxValue;

    /// <summary>Whether a connected receiver has not reached a slot yet. Any thread may ask.</summary>
    public bool AnyLacks(Slot slot) => Volatile.Read(ref _leastChosen) < slot.Number;

    public void Add(NodeId peer)
    {
        if (!_peers.Contains(peer))
        {
            _peers.Add(peer);
        }
    }

    /// <param name="host">Has the heartbeats of the peers.</param>
    /// <param name="isCopyInUse">False if their time for catching up is over.</param>
    public void Turn(LogHost host, bool isCopyInUse)
    {
        if (!isCopyInUse)
        {
            _peers.Clear();
        }
        var least = ulong.MaxValue;
        foreach (var peer in _peers)
        {
            if (host.LastHeartbeatOf(peer) is { } heartbeat)
            {
                least = Math.Min(least, heartbeat.ChosenUpTo.Number);
            }
        }
        Volatile.Write(ref _leastChosen, least);
    }
}
