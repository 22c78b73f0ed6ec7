using System.Net;
using System.Net.Sockets;
using System.Text;
using Synod.EndToEnd.Tests.Releases;

namespace Synod.EndToEnd.Tests;

/// <summary>Servers that find each other by a name in the DNS.</summary>
public sealed class DiscoveryTests(ITestOutputHelper output)
{
    [Fact]
    [Trait("Category", "Root")]
    public async Task A_server_finds_itself_through_the_name_server_of_the_system()
    {
        Assert.True(Environment.IsPrivilegedProcess, "port 53 and a mount namespace need root: run ./test.sh --system");
        await using var cluster = await TestCluster.StartAsync(output, 0);
        var (ports, settings) = (TestCluster.FreePorts(2), Path.Combine(cluster.TemporaryDirectory, "resolv.conf"));
        var address = new IPAddress([127, 53, (byte)(ports[0] >> 8), (byte)ports[0]]);
        using var names = new TestNameServer(new(address, 53)) { Instances = [new(IPAddress.Loopback, ports[1])] };
        await File.WriteAllTextAsync(settings, $"nameserver {address}\n");
        await using var node = await NewInstanceAsync(
            cluster, ports, "unshare", "--mount", "sh", "-c", """mount --bind "$0" /etc/resolv.conf && exec "$@" """,
            settings);
        node.Start("--discover=srv:_synod._tcp.shop.test", "--cluster-secret=a secret of this test", "--founders=1");
        await node.WaitForLineAsync("cluster is founded");
    }

    [Claim("12")]
    [Fact]
    public async Task A_service_manager_hears_of_a_server_that_waits_for_others()
    {
        await using var cluster = await TestCluster.StartAsync(output, 0);
        var (ports, path) = (TestCluster.FreePorts(2), Path.Combine(cluster.TemporaryDirectory, "notify"));
        using var systemd = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        systemd.Bind(new UnixDomainSocketEndPoint(path));
        await using var node = await NewInstanceAsync(
            cluster, ports, "env", $"NOTIFY_SOCKET={path}", "WATCHDOG_USEC=60000000");
        node.Start($"--discover=127.0.0.1:{ports[1]}", "--cluster-secret=a secret of this test");

        Assert.Equal(
            "READY=1\nSTATUS=waiting for other members: a new cluster needs 3 instances; 1 found\n", await HearAsync());
        Assert.Equal("WATCHDOG=1\n", await HearAsync());
        Assert.Equal(0, await node.TerminateAsync());
        Assert.Equal("STOPPING=1\n", await HearAsync());

        async Task<string> HearAsync()
        {
            var buffer = new byte[256];
            return Encoding.UTF8.GetString(
                buffer, 0, await systemd.ReceiveAsync(buffer).WaitAsync(TestCluster.Patience));
        }
    }

    [Fact]
    public async Task Fixed_members_switch_to_discovery_and_shrink_to_one_that_has_missed_a_deletion()
    {
        using var names = new TestNameServer();
        using var stores = new AllStores();
        await using var cluster = await TestCluster.StartAsync(output, 3, stores.Flags);
        var (last, second) = (cluster.Nodes[0], cluster.Nodes[1]);
        names.Instances = [.. cluster.Nodes.Select(node => new IPEndPoint(IPAddress.Loopback, node.PeerPort))];
        await Task.WhenAll(cluster.Nodes.Select(cluster.WaitUntilReadyAsync));
        Assert.Equal("OK", await stores.RedisAsync(last, "set", "kept", "value"));
        Assert.Equal("OK", await stores.RedisAsync(last, "set", "deleted", "value"));
        await Task.WhenAll(cluster.Nodes.Select(node => node.TerminateAsync()));
        await Task.WhenAll(cluster.Nodes.Select(StartAsync).ToList());

        Assert.Equal(0, await last.TerminateAsync());
        Assert.Equal("1", await stores.RedisAsync(second, "del", "deleted"));
        await StartAsync(last);
        Assert.Equal(0, await second.TerminateAsync());
        Assert.Equal(0, await cluster.Nodes[2].TerminateAsync());

        Assert.Equal("value", await stores.RedisAsync(last, "get", "kept"));
        Assert.Equal("", await stores.RedisAsync(last, "get", "deleted"));

        Task StartAsync(NodeUnderTest node)
        {
            node.Start(
            [
                .. stores.FlagsOf(node), "--discover", $"srv://{names.Address}/_synod._tcp.test", "--cluster-secret",
                "a secret of this test",
            ]);
            return cluster.WaitUntilReadyAsync(node);
        }
    }

    private static async Task<NodeUnderTest> NewInstanceAsync(
        TestCluster cluster, IReadOnlyList<int> ports, params string[] launcher) => new(
        await SynodExecutable.PathAsync(), "n1", cluster.TemporaryDirectory, ports[0], ports[1],
        $"n1=http://127.0.0.1:{ports[1]}", NodePlace.Here with { Launcher = launcher });
}
