using Synod.Engine.Requests;

namespace Synod.Api.Etcd.Tests;

/// <summary>Unmodified etcd clients against the API.</summary>
[Trait("Category", "System")]
public sealed class RealClientTests : IAsyncLifetime
{
    private RunningApi _api = null!;

    private Etcdctl Etcdctl => new(_api.Address);

    public async ValueTask InitializeAsync() => _api = await RunningApi.OpenAsync(time: new StandingTime());

    public ValueTask DisposeAsync() => _api.DisposeAsync();

    [Fact]
    public Task Etcdctl_puts_gets_and_deletes() => EtcdctlScenarios.PutGetDeleteAsync(Etcdctl, "p/");

    [Fact]
    public Task Etcdctl_runs_transactions() => EtcdctlScenarios.TransactionAsync(Etcdctl, "t/");

    [Fact]
    public Task Etcdctl_watches_past_and_new_events() => EtcdctlScenarios.WatchWithHistoryAsync(Etcdctl, "w/");

    [Fact]
    public Task Etcdctl_shows_status_health_and_members() => EtcdctlScenarios.StatusHealthAndMembersAsync(Etcdctl, 1);

    [Fact]
    public Task Etcdctl_works_with_a_password_that_is_not_needed() => EtcdctlScenarios.PasswordAsync(Etcdctl);

    [Fact]
    public async Task Etcdctl_does_not_retry_a_write_with_unknown_outcome()
    {
        _api.Node.FailWith = Failure.TimedOut;
        Assert.Contains(
            "Error: etcdserver: request timed out",
            await Etcdctl.FailAsync("put", "a", "1"),
            StringComparison.Ordinal);
        Assert.Equal(0, _api.Node.Writes);
    }

    [Fact]
    public async Task Etcdctl_reports_a_compacted_revision()
    {
        await Etcdctl.RunAsync("put", "a", "1");
        await Etcdctl.RunAsync("put", "a", "2");
        Assert.Equal("compacted revision 3\n", await Etcdctl.RunAsync("compaction", "3"));
        Assert.Contains(
            "etcdserver: mvcc: required revision has been compacted",
            await Etcdctl.FailAsync("compaction", "3"),
            StringComparison.Ordinal);
        Assert.Contains(
            "required revision has been compacted",
            await Etcdctl.FailAsync("watch", "a", "--rev=2"),
            StringComparison.Ordinal);
    }

    [Fact]
    public Task Etcdctl_grants_renews_lists_and_revokes_leases() => LeaseScenarios.EtcdctlLeasesAsync(Etcdctl, "l/");

    [Fact]
    public Task Etcdctl_locks() => LeaseScenarios.EtcdctlLockAsync(Etcdctl, "lock");

    [Fact]
    public Task Etcdctl_elects_and_observes() => LeaseScenarios.EtcdctlElectAsync(Etcdctl, "election");

    [Fact]
    public Task Python_leases_and_locks() => LeaseScenarios.PythonLeasesAndLocksAsync(_api.Address, "l/");

    [Scenario("L10")]
    [Fact]
    public Task Python_reads_writes_and_compares() => PythonScenarios.KeysAndTransactionsAsync(_api.Address, "p/");

    [Fact]
    public Task Python_watches_past_and_new_events() => PythonScenarios.WatchAsync(_api.Address, "w/");

    [Fact]
    public Task Python_shows_errors_with_their_codes() => PythonScenarios.ErrorsAsync(_api.Address, "e/");

    [Theory]
    [InlineData("--http1.1", "1.1")]
    [InlineData("--http2-prior-knowledge", "2")]
    public async Task Curl_reaches_the_plain_pages_over_either_version_on_the_same_port(string flag, string version)
    {
        foreach (var (path, expected) in new[]
        {
            ("/health", """{"health":"true","reason":""}"""),
            ("/version", """{"etcdserver":"3.6.14","etcdcluster":"3.6.0","storage":"3.6.0","synod":"0."""),
            ("/metrics", "synod_api_calls_total"),
            ("/metrics", """etcd_cluster_version{cluster_version="3.6"} 1"""),
        })
        {
            await _api.Client.PutAsync("k", "v");
            var result = await Tool.RunAsync(
                "curl", "curl", ["-s", flag, "-w", "\n%{http_version} %{http_code}", _api.Address + path]);
            Assert.Contains(expected, result.Output, StringComparison.Ordinal);
            Assert.Equal($"{version} 200", result.Lines[^1]);
        }
    }
}
