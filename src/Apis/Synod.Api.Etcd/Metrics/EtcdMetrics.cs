using System.Diagnostics.Metrics;
using System.Globalization;
using Synod.Engine;
using Synod.Hosting;
using Synod.Hosting.Metrics;
using Synod.KeyValue;
using Synod.Paxos;

namespace Synod.Api.Etcd.Metrics;

/// <summary>
/// Metrics of the node with etcd's names, labels and units, so that dashboards and alerts for etcd work unchanged.
/// <see cref="GrpcMetrics"/> and <see cref="ApiMeter"/> contain the metrics of calls.
/// </summary>
internal sealed class EtcdMetrics : IDisposable
{
    private readonly Meter _meter;

    /// <param name="hosted">The node. It must be started.</param>
    public EtcdMetrics(HostedNode hosted)
    {
        var node = hosted.Node.Node;
        _meter = new Meter(new MeterOptions("Synod.Engine") { Scope = hosted.Http.MeterScope });
        Server(node, hosted);
        Store(hosted.Node);
        var peers = PeersOf(node);
        Peers(
            "etcd_network_peer_sent_bytes_total", "Bytes sent to each peer.", "To",
            peer => hosted.TrafficOf(peer).BytesSent);
        Peers(
            "etcd_network_peer_received_bytes_total", "Bytes received from each peer.", "From",
            peer => hosted.TrafficOf(peer).BytesReceived);
        Peers(
            "etcd_network_peer_sent_failures_total",
            "Frames to each peer that were dropped because there was no connection or the queue was full.", "To",
            peer => hosted.TrafficOf(peer).FramesDropped);
        Histograms =
        [
            new(
                "etcd_disk_wal_fsync_duration_seconds", "Synced writes of the journal.",
                [new("", node.Journal!.SyncTimes)]),
            new(
                "etcd_disk_backend_commit_duration_seconds",
                "The same writes: a change is committed when the journal has it.", [new("", node.Journal!.SyncTimes)]),
            new(
                "etcd_network_peer_round_trip_time_seconds", "Round trips to each peer, sampled once a second.",
                peers.Select(peer => new HistogramSeries($"To=\"{IdOf(peer)}\"", hosted.RoundTripsTo(peer.Id)))),
        ];

        void Peers(string name, string description, string label, Func<NodeId, long> value) =>
            _meter.CreateObservableCounter(
            name,
            () => peers.Select(peer => new Measurement<long>(
                value(peer.Id), new KeyValuePair<string, object?>(label, IdOf(peer)))),
            description: description);
    }

    /// <summary>The metrics that are histograms.</summary>
    public IReadOnlyList<HistogramFamily> Histograms { get; }

    /// <inheritdoc/>
    public void Dispose() => _meter.Dispose();

    /// <summary>The other members at the time of each enumeration.</summary>
    private static IEnumerable<Member> PeersOf(StateMachineNode node)
    {
        foreach (var peer in node.Members.Where(member => member.Id != node.Status.Self))
        {
            yield return peer;
        }
    }

    private static string IdOf(Member member) => member.PublicId.ToString("x", CultureInfo.InvariantCulture);

    private void Server(StateMachineNode node, HostedNode hosted)
    {
        var self = node.Status.Self;
        Gauge(
            "etcd_server_is_learner", "1 while this node has no vote.",
            () => node.Status.Serving && node.Configuration.IsVoter(self) ? 0 : 1);
        Gauge("etcd_server_is_leader", "1 while this node leads.", () => node.Status.Leader == self ? 1 : 0);
        Gauge(
            "etcd_server_has_leader", "1 while this node knows a leader.",
            () => node.Status.Leader == NodeId.None ? 0 : 1);
        Counter(
            "etcd_server_leader_changes_seen_total", "How often this node began to lead or to follow another leader.",
            () => hosted.LeaderChanges);
        Gauge(
            "etcd_server_proposals_committed_total", "All slots up to this one are chosen.",
            () => (long)node.Status.ChosenUpTo.Number);
        Gauge(
            "etcd_server_proposals_applied_total", "All slots up to this one are applied.",
            () => (long)node.Status.AppliedUpTo.Number);
        Gauge(
            "etcd_server_proposals_pending", "Requests of this node in progress.", () => node.Queues.UnderWay);
        Counter(
            "etcd_server_proposals_failed_total", "Writes without a known outcome within the time limit.",
            () => node.WritesGivenUp);
        Gauge(
            "etcd_server_quota_backend_bytes", "The store's quota.",
            () => hosted.Node.Figures.Used.QuotaOf(hosted.Quota.BytesMax, hosted.TotalQuota.BytesMax));
    }

    private void Store(KeyValueNode node)
    {
        Gauge(
            "etcd_mvcc_db_total_size_in_bytes", "Memory that the store has allocated.",
            () => node.Figures.BytesAllocated);
        Gauge(
            "etcd_debugging_mvcc_db_total_size_in_bytes", "The same under its older name.",
            () => node.Figures.BytesAllocated);
        Gauge(
            "etcd_mvcc_db_total_size_in_use_in_bytes", "The part of that memory that is in use.",
            () => node.Figures.BytesUsed);
        Gauge("etcd_debugging_mvcc_keys_total", "The number of keys.", () => node.Figures.Keys);
        Counter("etcd_mvcc_put_total", "Puts applied since the start.", () => node.Figures.Puts);
        Counter("etcd_mvcc_delete_total", "Deletions applied since the start.", () => node.Figures.Deletes);
        Counter(
            "etcd_debugging_server_lease_expired_total", "Leases that expired since the start.",
            () => node.Figures.LeasesExpired);
    }

    private void Gauge(string name, string description, Func<long> value) =>
        _meter.CreateObservableGauge(name, value, description: description);

    private void Counter(string name, string description, Func<long> value) =>
        _meter.CreateObservableCounter(name, value, description: description);
}
