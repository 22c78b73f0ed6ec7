using System.Diagnostics.Metrics;

namespace Synod.Transport.Metering;

/// <summary>The meter "Synod.Transport": counters with the tags self, peer and lane.</summary>
internal sealed class TransportMeter : IDisposable
{
    public const string MeterName = "Synod.Transport";

    private readonly Meter _meter;
    private readonly string _self;
    private readonly Func<IEnumerable<IMeteredLane>> _lanes;

    /// <param name="scope">Identifies the node, because a process can contain several.</param>
    /// <param name="self">The node's name, for the tags.</param>
    /// <param name="lanes">The lanes whose counters are published.</param>
    public TransportMeter(object scope, string self, Func<IEnumerable<IMeteredLane>> lanes)
    {
        _meter = new Meter(new MeterOptions(MeterName) { Scope = scope });
        (_self, _lanes) = (self, lanes);
        Counter("synod.peer.sent", "By", "Bytes sent to a peer", lane => lane.Meter.BytesOut);
        Counter("synod.peer.received", "By", "Bytes received from a peer", lane => lane.Meter.BytesIn);
        Counter("synod.peer.frames.sent", "{frame}", "Frames queued for a peer", lane => lane.Meter.FramesOut);
        Counter("synod.peer.frames.received", "{frame}", "Frames received from a peer", lane => lane.Meter.FramesIn);
        Counter(
            "synod.peer.frames.dropped", "{frame}", "Frames dropped: no link, or a full queue",
            lane => lane.Meter.Drops);
        Counter(
            "synod.peer.reconnects", "{connection}", "Connections after the first",
            lane => Math.Max(0, lane.Meter.Connections - 1));
        _meter.CreateObservableGauge(
            "synod.peer.up", () => Read(lane => lane.IsConnected ? 1 : 0), "1", "Whether the lane is connected");
    }

    public void Dispose() => _meter.Dispose();

    private void Counter(string name, string unit, string description, Func<IMeteredLane, long> value) =>
        _meter.CreateObservableCounter(name, () => Read(value), unit, description);

    private IEnumerable<Measurement<long>> Read(Func<IMeteredLane, long> value) =>
        _lanes().Select(lane => new Measurement<long>(value(lane), Tags(_self, lane)));

    private static KeyValuePair<string, object?>[] Tags(string self, IMeteredLane lane) => [
        new("self", self),
        new("peer", lane.PeerId.ToString()),
        new("lane", LaneNames.Of(lane.Which)),
    ];
}
