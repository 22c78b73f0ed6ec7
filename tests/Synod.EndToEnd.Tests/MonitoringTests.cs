using System.Globalization;
using Synod.Api.Etcd.Tests;

namespace Synod.EndToEnd.Tests;

/// <summary>Dashboards and alerts made for etcd find what they ask for.</summary>
public sealed class MonitoringTests(ITestOutputHelper output)
{
    private const string Codes =
        "Unknown|FailedPrecondition|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded|OK|Canceled";

    /// <summary>
    /// Names in the alerts and dashboards of etcd's own mixin, with the labels that their expressions use.
    /// </summary>
    private static readonly (string Name, string[] Labels)[] s_used =
    [
        ("etcd_disk_backend_commit_duration_seconds_bucket", ["le"]),
        ("etcd_disk_wal_fsync_duration_seconds_bucket", ["le"]),
        ("etcd_mvcc_db_total_size_in_bytes", []),
        ("etcd_mvcc_db_total_size_in_use_in_bytes", []),
        ("etcd_network_client_grpc_received_bytes_total", []),
        ("etcd_network_client_grpc_sent_bytes_total", []),
        ("etcd_network_peer_received_bytes_total", ["From"]),
        ("etcd_network_peer_round_trip_time_seconds_bucket", ["To", "le"]),
        ("etcd_network_peer_sent_bytes_total", ["To"]),
        ("etcd_network_peer_sent_failures_total", ["To"]),
        ("etcd_server_has_leader", []),
        ("etcd_server_leader_changes_seen_total", []),
        ("etcd_server_proposals_applied_total", []),
        ("etcd_server_proposals_committed_total", []),
        ("etcd_server_proposals_failed_total", []),
        ("etcd_server_proposals_pending", []),
        ("etcd_server_quota_backend_bytes", []),
        ("grpc_server_handled_total", ["grpc_code", "grpc_method", "grpc_service", "grpc_type"]),
        ("grpc_server_handling_seconds_bucket", ["grpc_method", "grpc_service", "grpc_type", "le"]),
        ("grpc_server_started_total", ["grpc_method", "grpc_service", "grpc_type"]),
        ("process_max_fds", []),
        ("process_open_fds", []),
        ("process_resident_memory_bytes", []),
    ];

    [Claim("8")]
    [Fact]
    public async Task Every_series_that_etcds_alerts_and_dashboards_use_is_there_with_its_labels()
    {
        await using var cluster = await TestCluster.StartAsync(output, 3);
        var node = cluster.Nodes[0];
        await node.TerminateAsync();
        var metricsUrl = string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{TestPorts.Take()}");
        node.Start("--listen-metrics-urls", metricsUrl);
        await cluster.WaitUntilServingAsync(node);
        using var client = new GrpcClient(node.ClientUrl);
        await client.PutAsync("a", "1");

        PrometheusPage page = null!;
        using var http = new HttpClient();
        await TestCluster.WaitAsync("round trips were sampled", async () =>
        {
            page = new PrometheusPage(await http.GetStringAsync(metricsUrl + "/metrics"));
            return page.Find("etcd_network_peer_round_trip_time_seconds_count").All(sample => sample.Value > 0);
        });
        foreach (var (name, labels) in s_used)
        {
            var found = page.Find(name);
            Assert.True(found.Count > 0, name + " is missing");
            Assert.All(found, sample => Assert.Equal(labels, sample.Labels.Keys.Order(StringComparer.Ordinal)));
        }
        foreach (var code in Codes.Split('|'))
        {
            Assert.Single(page.Find(
                "grpc_server_handled_total", ("grpc_method", "Put"), ("grpc_code", code), ("grpc_type", "unary")));
        }
        Assert.Single(page.Find(
            "grpc_server_started_total", ("grpc_service", "etcdserverpb.Watch"), ("grpc_type", "bidi_stream")));
        Assert.Single(page.Find(
            "grpc_server_started_total", ("grpc_service", "etcdserverpb.Lease"), ("grpc_type", "bidi_stream")));
        Assert.True(page.Find("etcd_disk_wal_fsync_duration_seconds_count")[0].Value > 0);
        Assert.Equal(2, page.Find("etcd_network_peer_sent_bytes_total").Count(sample => sample.Value > 0));

        Assert.Equal("""{"health":"true","reason":""}""", await http.GetStringAsync(metricsUrl + "/health"));
        using var put = await http.PostAsync(metricsUrl + "/v3/kv/put", new StringContent("""{"key":"YQ=="}"""));
        Assert.Equal(System.Net.HttpStatusCode.NotFound, put.StatusCode);
    }
}
