namespace Synod.EndToEnd.Tests.Releases;

/// <summary>Clusters of the last release are upgraded in network namespaces, while a client writes.</summary>
[Trait("Category", "Root")]
[Trait("Category", "Long")]
public sealed class ReachableUpgradeTests(ITestOutputHelper output) : IAsyncLifetime
{
    private readonly string _directory = Directory.CreateTempSubdirectory("synod-test-").FullName;
    private readonly List<string> _acknowledged = [];
    private TestNetwork _network = null!;
    private List<NodeUnderTest> _nodes = [];
    private string _old = "";
    private string _present = "";

    /// <summary>The flags with which the client finds the cluster, and logs in.</summary>
    private string[] _client = [];

    public async ValueTask InitializeAsync()
    {
        _old = await RollingUpgradeTests.LastExecutableAsync();
        _present = await SynodExecutable.PathAsync();
        _network = await TestNetwork.CreateAsync(3);
        var members = string.Join(',', _network.BarePlaces.Select((at, i) => $"n{i + 1}=http://{at.PeerHost}:2380"));
        _nodes =
        [
            .. _network.BarePlaces.Select((at, i) => new NodeUnderTest(
                _old, $"n{i + 1}", _directory, 2379, 2380, members, at with { ClientHost = at.PeerHost })),
        ];
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_nodes.Select(static node => node.DisposeAsync().AsTask()));
        _nodes.ForEach(node => output.WriteLine(node.Log));
        await _network.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task A_cluster_of_synod_setup_is_upgraded_without_an_edit()
    {
        var folder = Path.Combine(_directory, "prod");
        var hosts = _network.BarePlaces.Select(static (at, i) => $"n{i + 1}={at.PeerHost}");
        await SucceedAsync(_old, ["setup", "new", folder, .. hosts, "--serve", "redis,s3,zookeeper"]);
        foreach (var node in _nodes)
        {
            await SucceedAsync(_old, ["init", .. SettingsOf(node)]);
            node.StartWith(["serve", .. SettingsOf(node)]);
        }
        _client = ["--profile", folder];
        await AwaitFullStrengthAsync();
        await SucceedAsync(_old, ["user", "add", "shop", "--prefix", "key-", "--bucket", "photos", .. _client]);
        _client = ["--profile", Path.Combine(folder, "users", "shop")];

        await RollAsync(node => node.StartWith(["serve", .. SettingsOf(node)]));

        await AssertNothingIsLostAsync();

        string[] SettingsOf(NodeUnderTest node) =>
        [
            $"--config-file={folder}/members/{node.Name}/synod.yaml", $"--certs={folder}/members/{node.Name}/certs",
            $"--data-dir={node.DataDirectory}", $"--backup-dir={_directory}/backups",
        ];
    }

    [Fact]
    public async Task An_open_cluster_stops_at_its_first_member_goes_on_with_the_switch_and_is_closed_while_it_serves()
    {
        _nodes.ForEach(static node => node.Start());
        _client = ["--endpoints", string.Join(',', _nodes.Select(static node => node.ClientUrl))];
        await AwaitFullStrengthAsync();
        var first = _nodes[0];
        await first.TerminateAsync();

        first.Executable = _present;
        first.Start();
        Assert.Equal(2, await first.ExitAsync());
        Assert.True(first.HasLine("Other machines can reach", "upgrade a cluster that is open, set --insecure"));
        await WriteAsync();

        first.Start("--insecure");
        await RollAsync(static node => node.Start("--insecure"));

        var password = Path.Combine(_directory, "password");
        await File.WriteAllTextAsync(password, "root-secret\n");
        await SucceedAsync(_present, ["user", "add", "root", "--password-file", password, .. _client]);
        var anonymous = _client;
        _client = [.. anonymous, "--user=root:root-secret"];
        await WriteAsync();
        await SucceedAsync(_present, ["auth", "enable", .. anonymous]);
        string[] closed = ["--cluster-secret=only the members know this", $"--root-password-file={password}"];
        await RollAsync(node => node.Start([.. closed, "--insecure"]));
        await RollAsync(node => node.Start(closed));

        await AssertNothingIsLostAsync();
        Assert.NotEqual(0, (await RunAsync(_present, ["get", _acknowledged[0], .. anonymous])).ExitCode);
    }

    /// <summary>Restarts one member at a time with the present version. The others take a write meanwhile.</summary>
    private async Task RollAsync(Action<NodeUnderTest> start)
    {
        foreach (var node in _nodes)
        {
            await AwaitFullStrengthAsync();
            var stop = node.TerminateAsync();
            await WriteAsync();
            Assert.Equal(0, await stop);
            await WriteAsync();
            node.Executable = _present;
            start(node);
        }
        await AwaitFullStrengthAsync();
    }

    private Task AwaitFullStrengthAsync() => TestCluster.WaitAsync("the cluster can take a failure", async () =>
    {
        Assert.All(_nodes, static node => Assert.True(node.IsRunning, $"{node.Name} has ended"));
        return (await RunAsync(_present, ["status", .. _client])).Everything.Contains("can take 1 failure");
    });

    private async Task WriteAsync()
    {
        var key = $"key-{_acknowledged.Count}.";
        await TestCluster.WaitAsync(
            $"{key} is written", async () => (await RunAsync(_present, ["put", key, "x", .. _client])).ExitCode == 0);
        _acknowledged.Add(key);
    }

    private async Task AssertNothingIsLostAsync()
    {
        var stored = await SucceedAsync(_present, ["get", "key-", "--prefix", .. _client]);
        Assert.All(_acknowledged, key => Assert.Contains(key, stored));
    }

    private async Task<string> SucceedAsync(string executable, string[] arguments)
    {
        var result = await RunAsync(executable, arguments);
        Assert.True(result.ExitCode == 0, result.Everything);
        return result.Output;
    }

    /// <summary>Only the namespaces reach the network of the members.</summary>
    private Task<CommandResult> RunAsync(string executable, string[] arguments)
    {
        var launcher = _network.BarePlaces[0].Launcher;
        return RunningCommand.RunAsync(launcher[0], [.. launcher.Skip(1), executable, .. arguments]);
    }
}
