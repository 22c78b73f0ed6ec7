using System.Net;
using System.Net.Sockets;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Zeo.Tests;
using Synod.Hosting;
using Synod.KeyValue;
using Synod.Node.Settings;
using Synod.Server.CommandLine;
using Synod.Server.Serving;
using Synod.Transport.Tests.World;

namespace Synod.Server.Tests;

/// <summary>What flags do to a node in this process, and restores of its snapshot.</summary>
public sealed class ServedNodeTests : IAsyncLifetime
{
    private readonly string _directory = Directory.CreateTempSubdirectory("synod-test-").FullName;
    private readonly CancellationTokenSource _deadline = new(TimeSpan.FromSeconds(60));
    private readonly NodeUrl _url = ServerUnderTest.FreeUrl();
    private readonly HttpClient _http = new();
    private readonly CollectedLog _log = new(static () => { });
    private NodeHost? _node;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await (_node?.StopAsync() ?? Task.CompletedTask);
        Directory.Delete(_directory, recursive: true);
        _http.Dispose();
        _log.Dispose();
        _deadline.Dispose();
    }

    [Fact]
    public async Task A_transaction_can_have_as_many_operations_as_the_flag_allows()
    {
        await StartAsync(("max-txn-ops", "1024"));
        Assert.Equal(HttpStatusCode.OK, await PostAsync("txn", TxnOf(1024)));
        Assert.Equal(HttpStatusCode.BadRequest, await PostAsync("txn", TxnOf(1025)));

        static string TxnOf(int puts) => """{"success":[""" + string.Join(',', Enumerable.Range(0, puts).Select(
            static i => $$$"""{"request_put":{"key":"{{{i:d4}}}"}}""")) + "]}";
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_flag_for_long_writes_refuses_a_transaction_that_repeats_a_deletion()
    {
        await StartAsync(("refuse-long-writes", "true"));
        await PutAsync(Convert.ToBase64String([(byte)'k', .. new byte[999 * 512]]), "");
        Assert.Equal(HttpStatusCode.BadRequest, await PostAsync("txn", TxnOf(101)));
        Assert.Equal(1, _node!.Store.State.Store.KeyCount);
        Assert.Equal(HttpStatusCode.OK, await PostAsync("txn", TxnOf(100)));
        Assert.Matches(
            @"\nsynod_long_writes_refused(\{.*\})? 1\n",
            await _http.GetStringAsync(new Uri($"{_url}/metrics"), _deadline.Token));

        static string TxnOf(int deletions) => """{"success":[""" + string.Join(
            ',', Enumerable.Repeat("""{"request_delete_range":{"key":"aw==","range_end":"bA=="}}""", deletions)) + "]}";
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_long_deletion_is_logged_with_its_keys_as_text_and_counted()
    {
        await StartAsync(("max-txn-ops", "5000"));
        for (var part = 0; part < 11; part++)
        {
            var puts = Enumerable.Range(part * 5000, 5000).Select(static i =>
                $$$"""{"request_put":{"key":"{{{Convert.ToBase64String([(byte)'k', (byte)(i >> 8), (byte)i])}}}"}}""");
            Assert.Equal(HttpStatusCode.OK, await PostAsync("txn", $$"""{"success":[{{string.Join(',', puts)}}]}"""));
        }
        Assert.Equal(0, _log.CountOf("a long write"));
        var (first, end) = (Convert.ToBase64String("a b\n"u8), Convert.ToBase64String("l"u8));
        Assert.Equal(
            HttpStatusCode.OK, await PostAsync("deleterange", $$"""{"key":"{{first}}","range_end":"{{end}}"}"""));
        await PutAsync("bA==", "");
        Assert.EndsWith(
            "kind=DeleteRange user=- key=a%20b%0A end=l",
            Assert.Single(_log.Lines, static line => line.StartsWith("a long write", StringComparison.Ordinal)));
        Assert.Matches(
            """synod_long_writes_total\{[^}]*store="keys"[^}]*\} 1""",
            await _http.GetStringAsync(new Uri($"{_url}/metrics"), _deadline.Token));
    }

    /// <summary>Each key has 500 KB, so it counts as about 1,000 short ones.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Checklist("30")]
    [Trait("Category", "Long")]
    public async Task The_flag_refuses_long_deletions_and_full_leases_and_a_deletion_in_parts_passes(bool refuses)
    {
        const int Keys = 104;
        await StartAsync(("refuse-long-writes", refuses ? "true" : "false"));
        Assert.Equal(HttpStatusCode.OK, await PostAsync("../lease/grant", """{"ID":7,"TTL":600}"""));
        for (var i = 0; i < Keys; i++)
        {
            var key = Convert.ToBase64String([(byte)'k', (byte)i, .. new byte[(999 * 512) - 2]]);
            var status = await PostAsync("put", $$"""{"key":"{{key}}","lease":7}""");
            Assert.Equal(refuses && i >= 75 ? HttpStatusCode.PreconditionFailed : HttpStatusCode.OK, status);
            await (status == HttpStatusCode.OK ? Task.CompletedTask : PutAsync(key, ""));
        }
        await PutAsync("bA==", "");
        var (exitCode, error) = await RunAsync("del", "--prefix", "k", "--endpoints", $"{_url}");
        Assert.Equal((refuses ? 1 : 0, refuses), (exitCode, error.Contains("--in-parts", StringComparison.Ordinal)));
        using var output = new StringWriter();
        Assert.Equal(0, await SynodCommandLine.RunAsync(
            ["del", "--prefix", "k", "--in-parts", "--endpoints", $"{_url}"], output, TextWriter.Null));
        Assert.StartsWith($"{(refuses ? Keys : 0)} keys deleted", output.ToString(), StringComparison.Ordinal);
        Assert.Matches(
            """synod_long_writes_total\{[^}]*store="keys"[^}]*\} 0""",
            await _http.GetStringAsync(new Uri($"{_url}/metrics"), _deadline.Token));
    }

    /// <summary>A request cannot have two of the long keys as the bounds of its range.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_deletion_in_parts_needs_a_prefix_and_splits_a_part_that_is_refused()
    {
        await StartAsync();
        for (var i = 0; i < 3; i++)
        {
            await PutAsync(Convert.ToBase64String([(byte)'k', (byte)i, .. new byte[800_000]]), "");
        }
        await PutAsync("bA==", "");
        var (_, error) = await RunAsync("del", "k", "--in-parts", "--endpoints", $"{_url}");
        Assert.Contains("--in-parts needs --prefix", error, StringComparison.Ordinal);
        Assert.Equal((0, ""), await RunAsync("del", "--prefix", "k", "--in-parts", "--endpoints", $"{_url}"));
        Assert.Equal(1, _node!.Store.State.Store.KeyCount);
        Assert.Equal((0, ""), await RunAsync("del", "--all", "--in-parts", "--endpoints", $"{_url}"));
        Assert.Equal(0, _node.Store.State.Store.KeyCount);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_snapshot_count_does_not_rewrite_a_large_store_for_a_few_small_writes()
    {
        await StartAsync(("snapshot-count", "100"));
        var snapshots = _node!.Store.Snapshots!;
        await PutAsync("AAAA", new string('A', 1_600_000));
        await PutSmallAsync(100);
        await UntilAsync(() => snapshots.Taken == 1);
        await PutSmallAsync(300);
        Assert.Equal(1, snapshots.Taken);
        for (var count = 0; count < 3; count++)
        {
            await PutAsync("AAAA", new string('A', 1_600_000));
        }
        await PutSmallAsync(100);
        await UntilAsync(() => snapshots.Taken == 2);
    }

    [Claim("6")]
    [Fact]
    public async Task The_gateway_can_be_switched_off()
    {
        await StartAsync(("enable-grpc-gateway", "false"));
        Assert.Equal(HttpStatusCode.NotFound, await PostAsync("put", """{"key":"AAAA"}"""));
        Assert.Contains("true", await _http.GetStringAsync($"{_url}/health"), StringComparison.Ordinal);
    }

    [Claim("6")]
    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_client_that_answers_no_ping_is_disconnected()
    {
        await StartAsync(("grpc-keepalive-interval", "1s"), ("grpc-keepalive-timeout", "1s"));
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, _url.Port);
        // The preface and an empty SETTINGS frame.
        await client.GetStream().WriteAsync("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\u0004\0\0\0\0\0"u8.ToArray());
        var error = await Record.ExceptionAsync(() => client.GetStream().CopyToAsync(Stream.Null, _deadline.Token));
        Assert.True(error is null or IOException, $"The connection was neither closed nor reset: {error}");
    }

    [Fact]
    public async Task A_restore_needs_no_certificates_and_accepts_the_flags_of_serve_and_of_etcdutl()
    {
        await StartAsync();
        var file = Path.Combine(_directory, "saved");
        Assert.Equal((0, ""), await RunAsync("snapshot", "save", file, "--endpoints", _url.ToString()));
        string[][] flags =
        [
            ["--initial-cluster", "default=https://127.0.0.1:1",
                "--initial-advertise-peer-urls", "https://127.0.0.1:1"],
            ["--initial-cluster", "default=zmq+tcp://127.0.0.1:1"],
            ["--certs", "missing", "--listen-peer-urls", "https://127.0.0.1:1",
                "--listen-client-urls", "https://0.0.0.0:2"],
            ["--bump-revision", "1000", "--mark-compacted"],
        ];
        foreach (var (place, more) in flags.Index())
        {
            var target = Path.Combine(_directory, $"restored-{place}");
            var (exitCode, error) = await RunAsync(["snapshot", "restore", file, "--data-dir", target, .. more]);
            Assert.Equal(0, exitCode);
            Assert.Matches(@"^.* api=command action=restore object=file:\S+ result=done\n\z", error);
            Assert.True(File.Exists(Path.Combine(target, "identity")));
        }
        Assert.Equal(
            (2, "synod: --mark-compacted needs a --bump-revision above 0\n"),
            await RunAsync("snapshot", "restore", file, "--bump-revision", "0", "--mark-compacted"));
    }

    private static async Task<(int ExitCode, string Error)> RunAsync(params string[] args)
    {
        using var error = new StringWriter { NewLine = "\n" };
        return (await SynodCommandLine.RunAsync(args, TextWriter.Null, error), error.ToString());
    }

    private async Task StartAsync(params (string Name, string Value)[] more)
    {
        var flags = more.ToDictionary();
        flags["data-dir"] = Path.Combine(_directory, "data");
        flags["listen-client-urls"] = _url.ToString();
        flags["listen-peer-urls"] = ServerUnderTest.FreeUrl().ToString();
        var options = ServeOptionsReader.Read(SettingSources.Gather(flags,
            new Dictionary<string, string>(), _ => ""), out _);
        _node = await NodeHost.StartAsync(
            options!.Node with { HttpApis = [static hosted => EtcdApi.For(hosted, [])] }, _log);
        await UntilAsync(() => _node.HasLeader);
    }

    private async Task UntilAsync(Func<bool> condition)
    {
        while (!condition())
        {
            await Task.Delay(10, _deadline.Token);
        }
    }

    private async Task PutSmallAsync(int count)
    {
        for (; count > 0; count--)
        {
            await PutAsync("BBBB", "");
        }
    }

    private async Task PutAsync(string key, string value) =>
        Assert.Equal(HttpStatusCode.OK, await PostAsync("put", $$"""{"key":"{{key}}","value":"{{value}}"}"""));

    private async Task<HttpStatusCode> PostAsync(string method, string json)
    {
        using var content = new StringContent(json);
        using var response = await _http.PostAsync($"{_url}/v3/kv/{method}", content, _deadline.Token);
        return response.StatusCode;
    }
}
