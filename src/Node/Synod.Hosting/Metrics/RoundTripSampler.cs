using System.Collections.Concurrent;
using Synod.Contracts;
using Synod.Engine;
using Synod.Paxos;

namespace Synod.Hosting.Metrics;

/// <summary>
/// Records the last round trip to each peer in a histogram once a second. Heartbeats measure it anyway, so the core
/// does no extra work. A peer that does not answer gets no samples.
/// </summary>
internal sealed class RoundTripSampler(StateMachineNode node)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<NodeId, Samples> _peers = [];

    /// <summary>The round trips to a peer.</summary>
    public DurationHistogram TimesOf(NodeId peer) => SamplesOf(peer).Times;

    /// <summary>Call it once in each <see cref="Interval"/>.</summary>
    public void Sample()
    {
        foreach (var peer in node.Configuration.Members)
        {
            var samples = SamplesOf(peer);
            var measured = node.RoundTripsMeasured(peer);
            if (measured > 0 && measured != samples.Measured)
            {
                samples.Measured = measured;
                samples.Times.Record(node.RoundTripOf(peer));
            }
        }
    }

    private Samples SamplesOf(NodeId peer) => _peers.GetOrAdd(peer, static _ => new Samples());

    private sealed class Samples
    {
        /// <summary>
        /// The number of measurements at the last sample; an equal number means that there is no new one.
        /// </summary>
        public long Measured { get; set; }

        public DurationHistogram Times { get; } = new(DurationHistogram.DoublingBounds(0.0001, 16));
    }
}
