using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Registers.Tests.Cluster;

/// <summary>Delivers packets in the order in which they were sent, unless a link is cut.</summary>
internal sealed class TestNetwork
{
    private readonly SortedDictionary<NodeId, Queue<PeerEvent>> _inboxes = [];
    private readonly SortedSet<(NodeId From, NodeId To)> _cut = new(
        Comparer<(NodeId From, NodeId To)>.Create(
            (a, b) => (a.From.Number, a.To.Number).CompareTo((b.From.Number, b.To.Number))));

    /// <summary>Packets that were delayed, with the number of steps that they still wait.</summary>
    private readonly List<(int Steps, NodeId To, PeerEvent Event)> _delayed = [];

    private Func<NodeId, NodeId, int> _distance = static (_, _) => 0;

    /// <summary>The steps that a packet waits.</summary>
    public Func<int> Delay { get; set; } = static () => 0;

    /// <summary>What a node has measured on its link to a peer.</summary>
    public Func<NodeId, NodeId, LinkDelay> Measured { get; set; } = static (_, _) => default;

    /// <summary>Delivers packets that have waited long enough.</summary>
    public void Step()
    {
        for (var i = 0; i < _delayed.Count; i++)
        {
            var (steps, to, e) = _delayed[i];
            _delayed[i] = (steps - 1, to, e);
            if (steps == 0)
            {
                _inboxes[to].Enqueue(e);
            }
        }
        _delayed.RemoveAll(static packet => packet.Steps < 0);
    }

    /// <summary>Decides about each packet; false loses it.</summary>
    public Func<NodeId, NodeId, ReadOnlyMemory<byte>, bool> Passes { get; set; } = static (_, _, _) => true;

    /// <summary>Gives each node, in the order of their numbers, a distance in steps from a common switch.</summary>
    public void PlaceAt(params int[] distances)
    {
        _distance = (from, to) => distances[from.Number - 1] + distances[to.Number - 1];
        Measured = (from, to) =>
            default(LinkDelay) with { RoundTrip = TimeSpan.FromMilliseconds((2 * _distance(from, to)) + 1) };
    }

    public IPeers Connect(NodeId node)
    {
        _inboxes[node] = new Queue<PeerEvent>();
        return new Links(this, node);
    }

    /// <summary>All nodes learn that they can reach each other.</summary>
    public void Open()
    {
        foreach (var node in _inboxes.Keys)
        {
            foreach (var peer in _inboxes.Keys)
            {
                if (peer != node)
                {
                    Tell(PeerEventKind.LinkUp, node, peer);
                }
            }
        }
    }

    /// <summary>Nothing passes between the node and the others, and both sides learn it.</summary>
    public void Isolate(NodeId node, bool silently = false)
    {
        foreach (var peer in _inboxes.Keys)
        {
            if (peer != node)
            {
                _cut.Add((node, peer));
                _cut.Add((peer, node));
                if (!silently)
                {
                    Tell(PeerEventKind.LinkDown, node, peer);
                    Tell(PeerEventKind.LinkDown, peer, node);
                }
            }
        }
    }

    public void Rejoin(NodeId node)
    {
        _cut.RemoveWhere(link => link.From == node || link.To == node);
        foreach (var peer in _inboxes.Keys)
        {
            if (peer != node)
            {
                Tell(PeerEventKind.LinkUp, node, peer);
                Tell(PeerEventKind.LinkUp, peer, node);
            }
        }
    }

    /// <summary>Puts a packet into an inbox, as if the sender were faulty.</summary>
    public void Forge(NodeId from, NodeId to, ReadOnlySpan<byte> packet) => _inboxes[to].Enqueue(
        new PeerEvent(PeerEventKind.Frame, from, PeerLane.Data, packet.ToArray(), DataIdentity.None, null));

    private void Tell(PeerEventKind kind, NodeId node, NodeId peer) =>
        _inboxes[node].Enqueue(new PeerEvent(kind, peer, PeerLane.Data, default, DataIdentity.None, null));

    private sealed class Links(TestNetwork network, NodeId self) : IPeers
    {
        public bool TrySend(NodeId to, PeerLane lane, ReadOnlySpan<byte> frame)
        {
            var packet = frame.ToArray();
            if (network._cut.Contains((self, to)) || !network.Passes(self, to, packet))
            {
                return false;
            }
            var e = new PeerEvent(PeerEventKind.Frame, self, lane, packet, DataIdentity.None, null);
            var delay = network.Delay() + network._distance(self, to);
            if (delay > 0)
            {
                network._delayed.Add((delay, to, e));
            }
            else
            {
                network._inboxes[to].Enqueue(e);
            }
            return true;
        }

        public bool TryTakeEvent(out PeerEvent e, PeerLane upTo = PeerLane.Bulk) =>
            network._inboxes[self].TryDequeue(out e);

        public LinkDelay DelayOf(NodeId peer, PeerLane lane) => network.Measured(self, peer);

        public void Refuse(NodeId peer, string reason) => network.Refusals.Add((self, peer, reason));
    }

    public List<(NodeId By, NodeId Peer, string Reason)> Refusals { get; } = [];
}
