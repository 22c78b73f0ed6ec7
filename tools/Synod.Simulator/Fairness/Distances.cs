using System.Globalization;
using Synod.Contracts;
using Synod.Paxos;
using Synod.Simulation.Network;
using Synod.Simulation.Time;
using Synod.Simulator.Apis;

namespace Synod.Simulator.Fairness;

/// <summary>Gives the links uneven delays: one member is far from the others, or two are, or all.</summary>
internal sealed class Distances
{
    /// <summary>A frame takes up to so many times the least delay of its link.</summary>
    private const double Jitter = 1.1;

    private static readonly TimeSpan DelayMax = TimeSpan.FromMilliseconds(150);

    /// <summary>The links of a node report a shorter round trip as none.</summary>
    private static readonly TimeSpan MeasuredMin = TimeSpan.FromMilliseconds(20);

    private readonly SimulatedNetwork _network;

    /// <summary>The delay from each machine to a common switch.</summary>
    private readonly TimeSpan[] _ways;

    public Distances(SimulatedNetwork network, Chance chance)
    {
        _network = network;
        _ways = new TimeSpan[network.Machines];
        var first = chance.Below(_ways.Length);
        var far = chance.Pick([1, 1, 2, _ways.Length]);
        for (var i = 0; i < far; i++)
        {
            _ways[(first + i) % _ways.Length] = chance.Milliseconds(1, chance.OneIn(2) ? 150 : 50);
        }

        foreach (var (from, to, conditions) in network.All())
        {
            var delay = _ways[from] + _ways[to];
            conditions.DelayMost += delay < DelayMax ? delay : DelayMax;
            conditions.DelayLeast = conditions.DelayMost / Jitter;
        }
    }

    /// <summary>The longest round trip between two machines.</summary>
    public TimeSpan Longest => 2 * _network.All().Max(static link => link.Conditions.DelayMost);

    public int Farthest => Array.IndexOf(_ways, _ways.Max());

    /// <summary>Returns links that report their round trips, as those of a whole node do.</summary>
    public IPeers Measure(int machine, IPeers peers) => new MeasuredLinks(_network, machine, peers);

    public override string ToString() => string.Join(
        ' ', _ways.Select(static way => string.Create(CultureInfo.InvariantCulture, $"{way.TotalMilliseconds:F0}ms")));

    private sealed class MeasuredLinks(SimulatedNetwork network, int machine, IPeers peers) : IPeers
    {
        public bool TrySend(NodeId to, PeerLane lane, ReadOnlySpan<byte> frame) => peers.TrySend(to, lane, frame);

        public bool TryTakeEvent(out PeerEvent e, PeerLane upTo = PeerLane.Bulk) => peers.TryTakeEvent(out e, upTo);

        public void Refuse(NodeId peer, string reason) => peers.Refuse(peer, reason);

        public LinkDelay DelayOf(NodeId peer, PeerLane lane)
        {
            var roundTrip = 2 * network[machine, (int)peer.Number - 1].DelayLeast;
            return roundTrip > MeasuredMin ? default(LinkDelay) with { RoundTrip = roundTrip } : default;
        }
    }
}
