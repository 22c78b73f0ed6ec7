using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Transport.Memory;

/// <summary>Connects nodes of one process without sockets: clusters within a test, and clusters of one node.</summary>
internal sealed class MemoryNetwork
{
    private readonly Lock _gate = new();
    private readonly SortedDictionary<NodeId, MemoryPeers> _members = [];

    /// <summary>Creates the links of a node. They are connected when the node starts them.</summary>
    /// <param name="options">The node and its limits.</param>
    /// <param name="wake">Called from any thread when there are new events.</param>
    public IPeerLinks Open(MemoryPeersOptions options, Action wake) => new MemoryPeers(this, options, wake);

    /// <summary>Connects a node with all that have joined before.</summary>
    internal void Join(MemoryPeers joining)
    {
        lock (_gate)
        {
            Check.That(_members.TryAdd(joining.Self, joining));
            foreach (var member in _members.Values.Where(member => member != joining))
            {
                member.Connect(joining);
                joining.Connect(member);
            }
        }
    }

    /// <summary>Disconnects a node from all others.</summary>
    internal void Leave(MemoryPeers leaving)
    {
        lock (_gate)
        {
            if (_members.TryGetValue(leaving.Self, out var member) && member == leaving)
            {
                _members.Remove(leaving.Self);
                foreach (var other in _members.Values)
                {
                    other.Disconnect(leaving.Self, "the node stopped");
                }
            }
        }
    }

    /// <summary>Disconnects two nodes for a while.</summary>
    internal void Refuse(MemoryPeers refusing, NodeId refused, string reason, TimeSpan holdOff)
    {
        MemoryPeers? other;
        lock (_gate)
        {
            if (!_members.TryGetValue(refused, out other))
            {
                return;
            }
            refusing.Disconnect(refused, $"refused: {reason}");
            other.Disconnect(refusing.Self, $"refused by the peer: {reason}");
        }
        _ = Task.Delay(holdOff).ContinueWith(_ => Reconnect(refusing, other), TaskScheduler.Default);
    }

    private void Reconnect(MemoryPeers one, MemoryPeers other)
    {
        lock (_gate)
        {
            if (_members.ContainsValue(one) && _members.ContainsValue(other) && !one.IsUp(other.Self, PeerLane.Control))
            {
                one.Connect(other);
                other.Connect(one);
            }
        }
    }
}
