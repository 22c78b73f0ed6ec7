using System.Security.Cryptography;

namespace Synod.EndToEnd.Tests.Security;

/// <summary>Servers in network namespaces, with addresses that other machines reach.</summary>
[Trait("Category", "Root")]
public sealed class ReachablePortTests(ITestOutputHelper output) : IDisposable
{
    private const string Secret = "--cluster-secret=only the members know this";
    private const string Root = "--user=root:root-secret";

    /// <summary>The ports beside that for etcd's clients, with their schemes and numbers.</summary>
    private static readonly (string Api, string Scheme, int Port)[] s_ports =
    [
        ("client-http", "http", 2382), ("redis", "redis", 6379), ("s3", "http", 9000), ("zeo", "zeo", 8100),
        ("zeromq", "tcp", 5555), ("zookeeper", "zookeeper", 2181),
    ];

    private readonly string _directory = Directory.CreateTempSubdirectory("synod-test-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task A_node_with_only_an_address_ends_before_it_changes_its_directory()
    {
        await using var network = await TestNetwork.CreateAsync(1);
        await using var trial = await TestCluster.StartAsync(output, 1);
        await trial.Nodes[0].TerminateAsync();
        var (place, used) = (network.BarePlaces[0], trial.Nodes[0].DataDirectory);
        var before = ContentOf(used);

        foreach (var (api, scheme, port) in s_ports.Concat([("client", "http", 2379), ("peer", "http", 2380)]))
        {
            foreach (var (host, directory) in new[] { (place.ClientHost, $"{_directory}/new"), ("0.0.0.0", used) })
            {
                var url = $"{scheme}://{host}:{port}";
                var result = await SynodAsync(place, "serve", "--data-dir", directory, $"--listen-{api}-urls={url}");
                Assert.True(result.ExitCode == 2, result.Everything);
                Assert.Contains($"Other machines can reach {url}", result.Error);
                Assert.Contains("SYNOD_INSECURE=true", result.Error);
            }
        }

        Assert.False(Directory.Exists($"{_directory}/new"));
        Assert.Equal(before, ContentOf(used));
    }

    [Fact]
    public async Task A_port_for_metrics_needs_no_setting_and_serves_no_data()
    {
        await using var network = await TestNetwork.CreateAsync(1);
        var (place, port) = (network.BarePlaces[0], TestPorts.Take(2));
        await using var node = new NodeUnderTest(
            await SynodExecutable.PathAsync(), "n1", _directory, port, port + 1, $"n1=http://127.0.0.1:{port + 1}",
            NodePlace.Here with { Launcher = place.Launcher });
        var metrics = $"http://{place.ClientHost}:2381";
        node.Start($"--listen-metrics-urls={metrics}");

        await TestCluster.WaitAsync("the node is ready", async () => await StatusOfAsync($"{metrics}/readyz") == "200");
        Assert.Equal("404", await StatusOfAsync($"{metrics}/backup"));
        Assert.Equal("404", await StatusOfAsync($"{metrics}/v3/kv/range", "-d", """{"key":"AA=="}"""));
    }

    [Fact]
    public async Task A_client_without_credentials_reads_and_writes_nothing_at_any_port()
    {
        await using var network = await TestNetwork.CreateAsync(1);
        var host = network.BarePlaces[0].ClientHost;
        await using var cluster = await StartAsync(
            network.BarePlaces, [.. s_ports.Select(at => $"--listen-{at.Api}-urls={at.Scheme}://{host}:{at.Port}")]);
        var url = cluster.Nodes[0].ClientUrl;
        await AsRootAsync(cluster.Nodes[0], "put", "key", "hidden");
        await AsRootAsync(cluster.Nodes[0], "user", "add", "shop", "--bucket", "photos");
        string[] redis = ["-h", host, "--no-auth-warning"];
        Assert.Equal("OK\n", (await RunningCommand.RunAsync(
            "redis-cli", [.. redis, "--user", "root", "--pass", "root-secret", "set", "key", "hidden"])).Output);

        Assert.Contains("user name is empty", (await RunningCommand.EtcdctlAsync(url, "get", "key")).Error);
        Assert.Contains("user name is empty", (await RunningCommand.EtcdctlAsync(url, "put", "key", "x")).Error);
        Assert.Contains("NOAUTH", (await RunningCommand.RunAsync("redis-cli", [.. redis, "get", "key"])).Everything);
        Assert.Contains("NOAUTH", (await RunningCommand.RunAsync("redis-cli", [.. redis, "flushall"])).Everything);
        foreach (var address in new[] { url, $"http://{host}:2382" })
        {
            Assert.Equal("400", await StatusOfAsync($"{address}/v3/kv/range", "-d", """{"key":"a2V5"}"""));
            foreach (var page in "backup console/status console/registers console/buckets console/tree".Split(' '))
            {
                Assert.Equal("401", await StatusOfAsync($"{address}/{page}"));
            }
        }
        Assert.Equal("403", await StatusOfAsync($"http://{host}:9000/photos"));
        Assert.Equal("403", await StatusOfAsync($"http://{host}:9000/photos/cat", "-X", "PUT", "-d", "x"));
        var export = await SynodAsync(
            NodePlace.Here, "objects", "export", $"{_directory}/Copy.fs", $"--endpoints=zeo://{host}:8100");
        Assert.Contains("permission denied", export.Error);
        var python = await RunningCommand.RunAsync("/usr/bin/python3", "-c", """
            import sys, zmq
            from kazoo.client import KazooClient
            from kazoo.exceptions import KazooException
            socket = zmq.Context().socket(zmq.REQ)
            socket.connect(f"tcp://{sys.argv[1]}:5555")
            for request in ([b"get", b"", b"1", b"key"], [b"put", b"", b"2", b"key", b"x"]):
                socket.send_multipart(request)
                print(socket.recv_multipart()[2].decode())
            for call in (lambda tree: tree.get_children("/"), lambda tree: tree.create("/node")):
                tree = KazooClient(sys.argv[1])
                try:
                    tree.start(60)
                    call(tree)
                except KazooException:
                    print("denied")
                tree.stop()
            """, host);
        Assert.True(python.Output == "denied\ndenied\ndenied\ndenied\n", python.Everything);

        Assert.Contains("hidden", await AsRootAsync(cluster.Nodes[0], "get", "key"));
    }

    [Fact]
    public async Task A_process_without_the_secret_gets_neither_data_nor_a_vote_at_the_address_of_a_member()
    {
        await using var network = await TestNetwork.CreateAsync(3);
        await using var cluster = await StartAsync(network.BarePlaces);
        var (first, stranger) = (cluster.Nodes[0], cluster.Nodes[2]);
        await AsRootAsync(first, "put", "key", "hidden-value");

        foreach (var proof in new[] { "--log-level=info", "--cluster-secret=the guess of a stranger" })
        {
            await stranger.KillAsync();
            stranger.Wipe();
            var known = stranger.Log.Length;
            stranger.Start("--insecure", "--election-timeout=250", "--heartbeat-interval=50", proof);
            await TestCluster.WaitAsync("the stranger finds no cluster", () =>
                Task.FromResult(stranger.Log[known..].Contains("still waiting", StringComparison.Ordinal)));
            Assert.Equal(["LOCK"], Directory.GetFileSystemEntries(stranger.DataDirectory).Select(Path.GetFileName));
        }

        await stranger.KillAsync();
        stranger.Start(Flags());
        await cluster.WaitUntilReadyAsync(stranger);
        Assert.Contains("hidden-value", await AsRootAsync(stranger, "get", "key"));
    }

    [Fact]
    public async Task The_first_member_of_a_grown_cluster_waits_for_it_after_the_loss_of_its_disk()
    {
        await using var network = await TestNetwork.CreateAsync(3);
        await using var cluster = await TestCluster.StartAsync(output, 0);
        var synod = await SynodExecutable.PathAsync();
        var members = network.BarePlaces.Select((place, i) => $"n{i + 1}=http://{place.PeerHost}:2380").ToList();
        List<NodeUnderTest> nodes =
        [
            .. network.BarePlaces.Select((place, i) => new NodeUnderTest(
                synod, $"n{i + 1}", _directory, 2379, 2380, string.Join(',', members.Take(i + 1)), place)),
        ];
        try
        {
            await InitAsync(nodes[0], members[0]);
            foreach (var node in nodes)
            {
                if (node != nodes[0])
                {
                    await AsRootAsync(nodes[0], "member", "add", node.Name, node.PeerUrl);
                }
                node.Start(Flags());
                await cluster.WaitUntilReadyAsync(node);
            }
            await AsRootAsync(nodes[0], "put", "key", "before");
            await Task.WhenAll(nodes.Select(static node => node.KillAsync()));
            nodes[0].Wipe();

            nodes[0].Start(Flags());
            await nodes[0].WaitForLineAsync("still waiting", "Only if the cluster has never run");
            Assert.False(await cluster.IsServingAsync(nodes[0]));

            nodes[1].Start(Flags());
            nodes[2].Start(Flags());
            await cluster.WaitUntilReadyAsync(nodes[0]);
            Assert.Contains("before", await AsRootAsync(nodes[0], "get", "key"));
        }
        finally
        {
            await Task.WhenAll(nodes.Select(static node => node.DisposeAsync().AsTask()));
            nodes.ForEach(node => output.WriteLine(node.Log));
        }
    }

    private static async Task<CommandResult> SynodAsync(NodePlace place, params string[] arguments)
    {
        string[] command = [.. place.Launcher, await SynodExecutable.PathAsync(), .. arguments];
        return await RunningCommand.RunAsync(command[0], command[1..]);
    }

    private static async Task<string> AsRootAsync(NodeUnderTest node, params string[] arguments)
    {
        var result = await SynodAsync(
            NodePlace.Here, [.. arguments, Root, $"--endpoints={node.ClientUrl}", "--timeout=60"]);
        Assert.True(result.ExitCode == 0, result.Everything);
        return result.Output;
    }

    private static async Task InitAsync(NodeUnderTest node, string members)
    {
        var result = await SynodAsync(
            NodePlace.Here, "init", "--name", node.Name, "--data-dir", node.DataDirectory, "--initial-cluster", members);
        Assert.True(result.ExitCode == 0, result.Everything);
    }

    private static async Task<string> StatusOfAsync(string url, params string[] more) => (await RunningCommand.RunAsync(
        "curl", ["-s", "--noproxy", "*", "-o", "/dev/null", "-w", "%{http_code}", url, .. more])).Output;

    private static List<string> ContentOf(string directory) =>
    [
        .. Directory.GetFiles(directory, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
            .Select(static file => $"{file} {Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file)))}"),
    ];

    /// <summary>The shortest secure way, as the refusal names it.</summary>
    private string[] Flags()
    {
        var password = Path.Combine(_directory, "password");
        File.WriteAllText(password, "root-secret\n");
        return [Secret, $"--root-password-file={password}", "--bcrypt-cost=4"];
    }

    private Task<TestCluster> StartAsync(IReadOnlyList<NodePlace> places, params string[] more) =>
        TestCluster.StartAsync(
            output, places,
            static cluster => Task.WhenAll(cluster.Nodes.Select(node => InitAsync(node, cluster.InitialCluster))),
            [.. Flags(), .. more]);
}
