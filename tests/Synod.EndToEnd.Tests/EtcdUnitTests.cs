using System.Text.RegularExpressions;

namespace Synod.EndToEnd.Tests;

/// <summary>A node starts with the command line and the environment of an existing etcd.</summary>
public sealed partial class EtcdUnitTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("synod-test-").FullName;
    private readonly string _client;
    private readonly string _peer;
    private readonly string _metrics;

    public EtcdUnitTests()
    {
        var urls = TestCluster.FreePorts(3).Select(port => $"http://127.0.0.1:{port}").ToList();
        (_client, _peer, _metrics) = (urls[0], urls[1], urls[2]);
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Debians_unit_with_its_environment_file()
    {
        var environment = string.Join(' ',
            "ETCD_NAME=host1", $"ETCD_DATA_DIR={_directory}/default", $"ETCD_LISTEN_PEER_URLS={_peer}",
            $"ETCD_LISTEN_CLIENT_URLS={_client}", $"ETCD_ADVERTISE_CLIENT_URLS={_client}",
            $"ETCD_INITIAL_ADVERTISE_PEER_URLS={_peer}", $"ETCD_INITIAL_CLUSTER=host1={_peer}",
            "ETCD_INITIAL_CLUSTER_STATE=new", "ETCD_INITIAL_CLUSTER_TOKEN=etcd-cluster", "ETCD_ENABLE_V2=true");
        var log = await ServeAsync(environment, "--logger=zap --log-outputs=stderr",
            "ETCD_ENABLE_V2: it has no effect");
        Assert.Contains("have no effect: ETCD_ENABLE_V2, --logger", log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_manifest_of_kubeadm_without_tls() => await ServeAsync("", string.Join(' ',
        $"--advertise-client-urls={_client}", $"--data-dir={_directory}/etcd",
        "--experimental-initial-corrupt-check=true",
        "--experimental-watch-progress-notify-interval=5s", "--feature-gates=InitialCorruptCheck=true",
        $"--initial-advertise-peer-urls={_peer}", $"--initial-cluster=control-plane={_peer}",
        $"--listen-client-urls={_client}", $"--listen-metrics-urls={_metrics}", $"--listen-peer-urls={_peer}",
        "--name=control-plane", "--snapshot-count=10000"));

    [Fact]
    public async Task Every_flag_that_etcd_lists_with_its_default()
    {
        var etcd = await RunningCommand.RunAsync(EtcdUnderTest.Find(), "--help");
        var own = new[] { "name", "data-dir", "listen-client-urls", "listen-peer-urls" };
        var flags = Flag().Matches(etcd.Everything).Select(
            match => (Name: match.Groups[1].Value, Value: match.Groups[2].Value))
            .Where(flag => !own.Contains(flag.Name) && !flag.Name.StartsWith("initial-", StringComparison.Ordinal)
                && flag.Name != "advertise-client-urls").ToList();
        Assert.True(flags.Count > 60, "the flags were not found");
        await ServeAsync("", string.Join(' ', flags.Select(flag => $"--{flag.Name}='{flag.Value}'")
            .Where(flag => !flag.Contains("math.", StringComparison.Ordinal)) // The name of a number.
            .Append($"--data-dir={_directory}/a").Append($"--listen-client-urls={_client}").Append(
                $"--advertise-client-urls={_client}")
            .Append($"--listen-peer-urls={_peer}")));
    }

    private async Task<string> ServeAsync(string environment, string flags, params string[] warnings)
    {
        using var node = new ShellLine($"{environment} exec {await SynodExecutable.PathAsync()} serve {flags} 2>&1");
        await TestCluster.WaitAsync("the node takes a write", async () =>
        {
            Assert.True(node.IsRunning, node.Said);
            return (await RunningCommand.EtcdctlAsync(_client, "put", "a", "1")).Output == "OK\n";
        });
        var warned = node.Said.Split('\n').Where(line => line.Contains(" WARN ", StringComparison.Ordinal)).ToList();
        Assert.True(warned.Count == warnings.Length, node.Said);
        Assert.All(warnings.Zip(warned), pair => Assert.Contains(pair.First, pair.Second, StringComparison.Ordinal));
        return node.Said;
    }

    [GeneratedRegex(@"^ +--([a-z0-9-]+) '?([^'\n]*)'?$", RegexOptions.Multiline)]
    private static partial Regex Flag();
}
