using System.IO.Compression;
using System.Net;
using Synod.Hosting.Http;

namespace Synod.Api.Etcd.Tests;

public sealed class MetricsTests
{
    [Fact]
    public async Task The_page_counts_calls_by_method_and_status()
    {
        await using var api = await RunningApi.OpenAsync();
        await api.Client.PutAsync("a", "1");
        await api.Client.FailAsync("/etcdserverpb.KV/Put", new Synod.Protocol.Etcd.PutRequest());
        var page = await api.Client.Http.GetStringAsync("/metrics");
        Assert.Contains(
            "synod_api_calls_total{method=\"/etcdserverpb.KV/Put\",code=\"OK\"}", page, StringComparison.Ordinal);
        Assert.Contains(
            "synod_api_calls_total{method=\"/etcdserverpb.KV/Put\",code=\"InvalidArgument\"}",
            page, StringComparison.Ordinal);
        Assert.Contains("# TYPE grpc_server_handling_seconds histogram", page, StringComparison.Ordinal);
        const string put = "grpc_method=\"Put\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"";
        Assert.Contains($"grpc_server_started_total{{{put}}} 2\n", page, StringComparison.Ordinal);
        Assert.Contains($"grpc_server_handled_total{{grpc_code=\"OK\",{put}}} 1\n", page, StringComparison.Ordinal);
        Assert.Contains(
            $"grpc_server_handled_total{{grpc_code=\"Canceled\",{put}}} 0\n", page, StringComparison.Ordinal);
        Assert.Contains(
            $"grpc_server_handling_seconds_bucket{{{put},le=\"+Inf\"}} 2\n", page, StringComparison.Ordinal);
        Assert.Contains($"grpc_server_handling_seconds_count{{{put}}} 2\n", page, StringComparison.Ordinal);
        Assert.Contains("\nprocess_cpu_seconds_total ", page, StringComparison.Ordinal);
        Assert.Contains("\nprocess_resident_memory_bytes ", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_rare_method_has_its_histogram_from_its_first_call()
    {
        const string Count = "grpc_server_handling_seconds_count";
        await using var api = await RunningApi.OpenAsync();
        var page = new PrometheusPage(await api.Client.Http.GetStringAsync("/metrics"));
        Assert.Single(page.Find(Count, ("grpc_method", "Range")));
        Assert.Empty(page.Find(Count, ("grpc_method", "Defragment")));
        await api.Client.SendAsync("/etcdserverpb.Maintenance/Defragment", GrpcClient.Frame([]));
        page = new PrometheusPage(await api.Client.Http.GetStringAsync("/metrics"));
        Assert.Single(page.Find(Count, ("grpc_method", "Defragment")));
    }

    [Theory]
    [InlineData("gzip", true)]
    [InlineData("br, GZIP;q=0.5", true)]
    [InlineData("gzip;q=0", false)]
    [InlineData("identity", false)]
    public async Task The_page_is_compressed_for_a_scraper_that_accepts_it(string accepted, bool isCompressed)
    {
        await using var api = await RunningApi.OpenAsync();
        using var http = new HttpClient();
        http.DefaultRequestHeaders.Add("Accept-Encoding", accepted);
        using var response = await http.GetAsync(api.Address + "/metrics");
        Assert.Equal(isCompressed ? ["gzip"] : [], response.Content.Headers.ContentEncoding);
        var body = await response.Content.ReadAsStreamAsync();
        using var text = new StreamReader(isCompressed ? new GZipStream(body, CompressionMode.Decompress) : body);
        Assert.NotEmpty(new PrometheusPage(await text.ReadToEndAsync()).Find("process_cpu_seconds_total"));
    }

    [Fact]
    public async Task Messages_and_their_bytes_are_counted_for_calls_and_for_streams()
    {
        await using var api = await RunningApi.OpenAsync();
        await api.Client.PutAsync("a", new string('v', 10_000));
        var page = new PrometheusPage(await api.Client.Http.GetStringAsync("/metrics"));
        Assert.Equal(1, Assert.Single(page.Find("grpc_server_msg_received_total", ("grpc_method", "Put"))).Value);
        Assert.Equal(1, Assert.Single(page.Find("grpc_server_msg_sent_total", ("grpc_method", "Put"))).Value);
        Assert.InRange(page.Find("etcd_network_client_grpc_received_bytes_total")[0].Value, 10_000, 10_100);
        Assert.InRange(page.Find("etcd_network_client_grpc_sent_bytes_total")[0].Value, 1, 100);
        Assert.Equal(
            "bidi_stream", page.Find("grpc_server_started_total", ("grpc_method", "Watch"))[0].Labels["grpc_type"]);
    }

    [Fact]
    public async Task Metrics_addresses_serve_what_monitoring_asks_for_and_nothing_else()
    {
        await using var api = await RunningApi.OpenAsync(http: new HttpHostOptions
        {
            ListenUrls = ["http://127.0.0.1:0"],
            MetricsUrls = ["http://127.0.0.1:0", "http://127.0.0.1:0"],
        });
        using var http = new HttpClient();
        Assert.Equal(2, api.Host.MetricsAddresses.Distinct().Count());
        foreach (var address in api.Host.MetricsAddresses)
        {
            _ = new PrometheusPage(await http.GetStringAsync(address + "/metrics"));
            Assert.Contains(
                "\"health\":\"true\"", await http.GetStringAsync(address + "/health"), StringComparison.Ordinal);
            Assert.Equal("ok\n", await http.GetStringAsync(address + "/readyz"));
            using var put = await http.PostAsync(address + "/v3/kv/put", new StringContent("""{"key":"YQ=="}"""));
            Assert.Equal(HttpStatusCode.NotFound, put.StatusCode);
        }
        api.Node.LoseLeader();
        using var unwell = await http.GetAsync(api.Host.MetricsAddresses[0] + "/health");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, unwell.StatusCode);
        var page = new PrometheusPage(await http.GetStringAsync(api.Address + "/metrics"));
        Assert.Equal(2, page.Find("etcd_server_health_success")[0].Value);
        Assert.Equal(1, page.Find("etcd_server_health_failures")[0].Value);
    }
}
