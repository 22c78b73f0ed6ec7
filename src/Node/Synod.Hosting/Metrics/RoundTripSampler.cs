using System.Collections.Concurrent;
using Synod.Contracts;
using Synod.Engine;
using Synod.Paxos;

namespace Synod.Hosting.Metrics;

/// <summary>
/// Records the last round trip to each peer in a histogram once a second. Heartbeats measure it anyway, so the core
/// does no extra work. A peer that does not answer gets no samples.
/// </summary>
internal sealed class RoundTripSampler : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly StateMachineNode _node;
    private readonly ConcurrentDictionary<NodeId, Samples> _peers = [];
    private readonly Timer _timer;

    /// <summary>Starts to sample.</summary>
    public RoundTripSampler(StateMachineNode node)
    {
        _node = node;
        _timer = new Timer(static sampler => ((RoundTripSampler)sampler!).Sample(), this, Interval, Interval);
    }

    /// <summary>The round trips to a peer.</summary>
    public DurationHistogram TimesOf(NodeId peer) => SamplesOf(peer).Times;

    /// <inheritdoc/>
    public void Dispose() => _timer.Dispose();

    private Samples SamplesOf(NodeId peer) => _peers.GetOrAdd(peer, static _ => new Samples());

    private void Sample()
    {
        foreach (var peer in _node.Configuration.Members)
        {
            var samples = SamplesOf(peer);
            var measured = _node.RoundTripsMeasured(peer);
            if (measured > 0 && measured != samples.Measured)
            {
                samples.Measured = measured;
                samples.Times.Record(_node.RoundTripOf(peer));
            }
        }
    }

    private sealed class Samples
    {
        /// <summary>
        /// The number of measurements at the last sample; an equal number means that there is no new one.
        /// </summary>
        public long Measured { get; set; }

        public DurationHistogram Times { get; } = new(DurationHistogram.DoublingBounds(0.0001, 16));
    }
}
