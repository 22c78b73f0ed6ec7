using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Hosting.Http;
using Synod.Hosting.Product;

namespace Synod.Hosting.Tests.Http;

/// <summary>Several APIs on one port.</summary>
public sealed class HttpHostTests : IAsyncLifetime
{
    private readonly List<PathApi> _apis = [new("first"), new("second")];
    private HttpHost _host = null!;

    public async ValueTask InitializeAsync() => _host = await StartAsync(_apis);

    public ValueTask DisposeAsync() => _host.DisposeAsync();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Each_api_serves_its_own_requests_over_both_versions_of_http(int version)
    {
        using var http = Client(version);
        Assert.Equal("first 1", await http.GetStringAsync("/first/a"));
        Assert.Equal("second 1", await http.GetStringAsync("/second/a"));
        Assert.Equal("page of first", await http.GetStringAsync("/page-of-first"));
        using var unknown = await http.GetAsync("/third/a");
        Assert.Equal(HttpStatusCode.NotFound, unknown.StatusCode);
        using var check = await http.SendAsync(new HttpRequestMessage(HttpMethod.Options, "/"));
        Assert.Equal(HttpStatusCode.OK, check.StatusCode);
    }

    [Fact]
    public async Task An_api_keeps_its_state_between_the_requests_of_a_connection()
    {
        using var http = Client(1);
        Assert.Equal("first 1", await http.GetStringAsync("/first/a"));
        Assert.Equal("first 2", await http.GetStringAsync("/first/a"));
    }

    [Fact]
    public async Task Versions_and_metrics_of_all_apis_are_on_the_pages_of_the_host()
    {
        using var http = Client(1);
        Assert.Equal(
            $$"""{"first":"1+a","second":"1+a","synod":"{{ProductVersion.Text}}"}""",
            await http.GetStringAsync("/version"));
        var metrics = await http.GetStringAsync("/metrics");
        Assert.Contains("\nfirst_requests 0\n", metrics, StringComparison.Ordinal);
        Assert.Contains("\nsecond_requests 0\n", metrics, StringComparison.Ordinal);
        Assert.Contains("\nsynod_api_connections 1\n", metrics, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_metrics_address_has_only_pages_for_monitoring()
    {
        using var http = new HttpClient { BaseAddress = new Uri(_host.MetricsAddresses[0]) };
        Assert.Contains("first_requests", await http.GetStringAsync("/metrics"), StringComparison.Ordinal);
        foreach (var path in new[] { "/first/a", "/page-of-first", "/version" })
        {
            using var answer = await http.GetAsync(path);
            Assert.Equal(HttpStatusCode.NotFound, answer.StatusCode);
        }
    }

    [Fact]
    public async Task Every_api_ends_with_the_host()
    {
        await _host.DisposeAsync();
        Assert.All(_apis, api => Assert.True(api.IsDisposed));
    }

    /// <summary>
    /// The event listeners of .NET deadlock when one is disposed while another is created or disposed, so hosts must not
    /// have their own.
    /// </summary>
    [Fact]
    [Trait("Category", "Slow")]
    public async Task Many_hosts_of_a_process_start_and_stop_at_the_same_time()
    {
        var rounds = Enumerable.Range(0, 8).Select(_ => Task.Run(async () =>
        {
            for (var i = 0; i < 25; i++)
            {
                await using var host = await StartAsync([]);
            }
        }));
        await Task.WhenAll(rounds).WaitAsync(TimeSpan.FromMinutes(2));
    }

    [Fact]
    public async Task Of_several_addresses_only_the_busy_one_is_named()
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        var busy = $"http://{taken.LocalEndpoint}";
        await using var host = new HttpHost(
            new HttpHostOptions { ListenUrls = ["http://127.0.0.1:0", busy] }, NullLoggerFactory.Instance);
        var error = await Assert.ThrowsAsync<NodeStartException>(() => host.StartAsync());
        Assert.StartsWith($"cannot listen for clients on {busy}: the address", error.Message, StringComparison.Ordinal);
    }

    private static async Task<HttpHost> StartAsync(List<PathApi> apis)
    {
        var host = new HttpHost(
            new HttpHostOptions { ListenUrls = ["http://127.0.0.1:0"], MetricsUrls = ["http://127.0.0.1:0"] },
            NullLoggerFactory.Instance);
        apis.ForEach(host.Add);
        await host.StartAsync();
        return host;
    }

    private HttpClient Client(int version) => new()
    {
        BaseAddress = new Uri(_host.Addresses[0]),
        DefaultRequestVersion = new Version(version, version == 1 ? 1 : 0),
        DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
    };

    /// <summary>Serves the paths below its name, and counts the requests of a connection.</summary>
    private sealed class PathApi(string name) : IHttpApi
    {
        private int _requests;

        public bool IsDisposed { get; private set; }

        public IReadOnlyDictionary<string, PlainPage> Pages { get; } =
            new Dictionary<string, PlainPage> { ["/page-of-" + name] = new Page(name) };

        public IReadOnlyList<KeyValuePair<string, string>> Versions => [new(name, "1+a")];

        public Task? TryServe(HttpExchange exchange)
        {
            if (!exchange.Http.Request.Path.StartsWithSegments("/" + name, StringComparison.Ordinal))
            {
                return null;
            }
            _requests++;
            // The other API is of the same type, so the owner tells the states apart.
            var state = exchange.State is State kept && kept.Owner == this ? kept : new State(this);
            exchange.State = state;
            state.Requests++;
            return PlainPage.Write(exchange.Http, StatusCodes.Status200OK, PlainPage.Text, $"{name} {state.Requests}");
        }

        public void WriteMetrics(StringBuilder text) =>
            Synod.Hosting.Metrics.PrometheusText.Single(text, name + "_requests", "gauge", "Requests.", _requests);

        public ValueTask DisposeAsync()
        {
            IsDisposed = true;
            return default;
        }

        private sealed class State(PathApi owner)
        {
            public PathApi Owner => owner;

            public int Requests { get; set; }
        }

        private sealed class Page(string name) : PlainPage
        {
            public override Task ServeAsync(HttpContext http) =>
                Write(http, StatusCodes.Status200OK, Text, "page of " + name);
        }
    }
}
