using System.Diagnostics.Metrics;
using Synod.ZooKeeper;

namespace Synod.Api.ZooKeeper.Monitoring;

/// <summary>The gauges of the tree. They read single counters, so <c>/metrics</c> never waits for the actor.</summary>
internal sealed class TreeMetrics : IDisposable
{
    private readonly Meter _meter;
    private readonly ZooKeeperApi _api;

    public TreeMetrics(ZooKeeperApi api)
    {
        (_api, _meter) = (api, new Meter(new MeterOptions("Synod.ZooKeeper") { Scope = api.Node.Http.MeterScope }));
        Gauge("synod_zookeeper_nodes", "Nodes of the tree.", static tree => tree.State.Nodes.Count);
        Gauge("synod_zookeeper_ephemerals", "Ephemeral nodes.", static tree => tree.State.Nodes.Ephemerals);
        Gauge("synod_zookeeper_data_bytes", "Bytes of paths and data.", static tree => tree.State.Nodes.ContentBytes);
        Gauge("synod_zookeeper_sessions", "Sessions of the cluster.", static tree => tree.State.Sessions.Count);
        Gauge(
            "synod_zookeeper_watches", "Watched paths, counted for each connection of this member.",
            static tree => tree.Watches.Count);
        Gauge("synod_zookeeper_connections", "Connections of this member.", _ => api.Connections.Count());
        Gauge(
            "synod_zookeeper_is_leader", "1 while this member leads the tree.",
            static tree => tree.Node.Status.Leader == tree.Node.Status.Self ? 1 : 0);
    }

    public void Dispose() => _meter.Dispose();

    /// <summary>A gauge has no value until the tree has started.</summary>
    private void Gauge(string name, string description, Func<TreeService, long> value) => _meter.CreateObservableGauge(
        name,
        IEnumerable<Measurement<long>> () => _api.Store.Service is { Watches: not null } tree ? [new(value(tree))] : [],
        description: description);
}
