using System.Net;
using System.Net.Http.Headers;

namespace Synod.EndToEnd.Tests;

/// <summary>A node is operated with other programs: curl, etcdctl, a proxy, a log collector.</summary>
public sealed class OperatorToolTests(ITestOutputHelper output)
{
    [Claim("9")]
    [Fact]
    public async Task Curl_gets_a_backup_that_can_be_restored()
    {
        await using var cluster = await TestCluster.StartAsync(output, 1);
        var (node, file) = (cluster.Nodes[0], Path.Combine(cluster.TemporaryDirectory, "curl.backup"));
        await cluster.WaitUntilReadyAsync(node);
        await cluster.PutEventuallyAsync("key", "saved");
        Succeeds(await RunningCommand.RunAsync("curl", "--noproxy", "*", "-f", "-o", file, $"{node.ClientUrl}/backup"));
        Succeeds(await RunningCommand.RunAsync(node.Executable, "backup", "verify", file));

        await node.KillAsync();
        node.Wipe();
        Succeeds(await RunningCommand.RunAsync(
            node.Executable, "restore", file, "--name", node.Name, "--data-dir", node.DataDirectory,
            "--initial-cluster", cluster.InitialCluster));
        node.Start();
        await cluster.WaitUntilReadyAsync(node);
        Assert.Equal("saved", await cluster.LocalValueAsync(node, "key"));
    }

    [Claim("3")]
    [Fact]
    public async Task Etcdctl_changes_the_address_of_a_member_and_removes_it()
    {
        await using var cluster = await TestCluster.StartAsync(output, 3);
        var (asked, changed) = (cluster.Nodes[0], cluster.Nodes[2]);
        await Task.WhenAll(cluster.Nodes.Select(cluster.WaitUntilReadyAsync));
        var id = (await ListAsync()).Split('\n').Single(line => line.Contains(" n3,", StringComparison.Ordinal))
            .Split(',')[0];
        await changed.TerminateAsync();
        var address = $"http://127.0.0.1:{TestPorts.Take()}";

        await ChangeAsync("update", id, $"--peer-urls={address}");
        Assert.Contains($" n3, {address},", await ListAsync(), StringComparison.Ordinal);
        await ChangeAsync("remove", id);
        Assert.DoesNotContain(" n3,", await ListAsync(), StringComparison.Ordinal);

        async Task<string> ListAsync() =>
            Succeeds(await RunningCommand.EtcdctlAsync(asked.ClientUrl, "member", "list"));

        async Task ChangeAsync(params string[] words)
        {
            await cluster.PutEventuallyAsync("a leader", "serves", asked);
            Succeeds(await RunningCommand.EtcdctlAsync(asked.ClientUrl, ["member", .. words]));
        }
    }

    [Claim("14")]
    [Fact]
    public async Task The_password_that_a_proxy_passes_on_is_ignored_without_users_and_is_no_login_with_them()
    {
        await using var cluster = await TestCluster.StartAsync(output, 1, "--bcrypt-cost", "4");
        var node = cluster.Nodes[0];
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = node.Endpoint };
        http.DefaultRequestHeaders.Authorization =
            new AuthenticationHeaderValue("Basic", Convert.ToBase64String("proxy:password"u8));
        Assert.Contains("<title>Synod", await http.GetStringAsync("/"), StringComparison.Ordinal);
        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.OK), await AskAsync());

        Succeeds(await RunningCommand.EtcdctlAsync(node.ClientUrl, "user", "add", "root:secret"));
        Succeeds(await RunningCommand.EtcdctlAsync(node.ClientUrl, "auth", "enable"));
        Assert.Equal((HttpStatusCode.Unauthorized, HttpStatusCode.Unauthorized), await AskAsync());

        async Task<(HttpStatusCode Status, HttpStatusCode Put)> AskAsync()
        {
            using var key = new StringContent("""{"key":"YQ=="}""");
            using var status = await http.GetAsync("/console/status");
            using var put = await http.PostAsync("/v3/kv/put", key);
            return (status.StatusCode, put.StatusCode);
        }
    }

    [Claim("6")]
    [Theory]
    [InlineData("stdout", "2>/dev/null")]
    [InlineData("stderr", "2>&1 >/dev/null")]
    public async Task Etcds_flags_send_debug_lines_to_the_chosen_stream(string stream, string onlyThatStream)
    {
        await using var cluster = await TestCluster.StartAsync(output, 0);
        var ports = TestCluster.FreePorts(2);
        using var node = new ShellLine(
            $"exec {await SynodExecutable.PathAsync()} serve --data-dir {cluster.TemporaryDirectory}/n1 "
            + $"--listen-client-urls http://127.0.0.1:{ports[0]} --listen-peer-urls http://127.0.0.1:{ports[1]} "
            + $"--debug --log-outputs {stream} {onlyThatStream}");
        await TestCluster.WaitAsync("a debug line arrives", async () =>
        {
            Assert.True(node.IsRunning, node.Said);
            // A connection that ends before its handshake is logged only at the level debug.
            await RunningCommand.RunAsync("bash", "-c", $": </dev/tcp/127.0.0.1/{ports[1]}");
            return node.Said.Contains(" DEBUG ", StringComparison.Ordinal);
        });
    }

    private static string Succeeds(CommandResult result)
    {
        Assert.True(result.ExitCode == 0, result.Everything);
        return result.Output;
    }
}
