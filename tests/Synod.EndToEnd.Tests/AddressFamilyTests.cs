using System.Net;
using System.Net.Sockets;

namespace Synod.EndToEnd.Tests;

/// <summary>Servers that listen on <c>0.0.0.0</c>.</summary>
public sealed class AddressFamilyTests : IAsyncLifetime
{
    private readonly string _directory = Directory.CreateTempSubdirectory("synod-test-").FullName;
    private readonly List<NodeUnderTest> _nodes = [];

    [Theory]
    [InlineData("http", true)]
    [InlineData("zmq+tcp", false)]
    public async Task Every_port_takes_the_families_that_the_machine_has(string peers, bool hasIPv6)
    {
        var ports = TestCluster.FreePorts(8);
        string[] urls =
        [
            "--listen-metrics-urls=http", "--listen-redis-urls=redis", "--listen-s3-urls=http", "--listen-zeo-urls=zeo",
            "--listen-zeromq-urls=tcp", "--listen-zookeeper-urls=zookeeper",
        ];
        var own = $"{peers}://127.0.0.1:{ports[1]}";
        var node = await NewAsync(ports[0], ports[1], $"n1={own}", peers, hasIPv6);
        node.Start(
            [$"--initial-advertise-peer-urls={own}", .. urls.Select((url, i) => $"{url}://0.0.0.0:{ports[i + 2]}")]);
        await ReadyAsync($"127.0.0.1:{ports[2]}");

        foreach (var port in ports)
        {
            Assert.True(await AcceptsAsync(IPAddress.Loopback, port));
            Assert.Equal(hasIPv6, await AcceptsAsync(IPAddress.IPv6Loopback, port));
        }
        var client = await RunningCommand.RunAsync("redis-cli", "-p", $"{ports[3]}", "client", "info");
        Assert.Contains(" addr=127.0.0.1:", client.Output, StringComparison.Ordinal);
        Assert.True(node.HasLine($"http://0.0.0.0:{ports[0]}"), node.Log);
        Assert.DoesNotContain("::ffff:", node.Log, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("http")]
    [InlineData("zmq+tcp")]
    public async Task A_cluster_runs_on_IPv6_alone(string peers)
    {
        var ports = TestCluster.FreePorts(6);
        var urls = ports.Skip(3).Select(port => $"{peers}://[::1]:{port}").ToList();
        var members = string.Join(',', urls.Select((url, i) => $"n{i + 1}={url}"));
        for (var i = 0; i < urls.Count; i++)
        {
            (await NewAsync(ports[i], ports[3 + i], members, peers)).Start($"--initial-advertise-peer-urls={urls[i]}");
        }
        await Task.WhenAll(ports.Take(3).Select(port => ReadyAsync($"[::1]:{port}")));

        var synod = await SynodExecutable.PathAsync();
        await RunningCommand.RunAsync(synod, "put", "key", "value", $"--endpoints=[::1]:{ports[0]}");
        var read = await RunningCommand.RunAsync(synod, "get", "key", $"--endpoints=[::1]:{ports[2]}");
        Assert.Contains("value", read.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_IPv6_address_can_share_its_port_with_the_wildcard()
    {
        var ports = TestCluster.FreePorts(2);
        var own = $"http://127.0.0.1:{ports[1]}";
        var node = await NewAsync(ports[0], ports[1], $"n1={own}", "http");
        node.Start($"--initial-advertise-peer-urls={own}", $"--listen-client-http-urls=http://[::1]:{ports[0]}");
        await ReadyAsync($"127.0.0.1:{ports[0]}");
        await ReadyAsync($"[::1]:{ports[0]}");
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));
        Directory.Delete(_directory, recursive: true);
    }

    private static async Task<bool> AcceptsAsync(IPAddress address, int port)
    {
        using var client = new TcpClient(address.AddressFamily);
        try
        {
            await client.ConnectAsync(address, port);
            return true;
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionRefused)
        {
            return false;
        }
    }

    private async Task ReadyAsync(string address)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await TestCluster.WaitAsync($"{address} is ready", async () =>
        {
            Assert.All(_nodes, node => Assert.True(node.IsRunning, node.Log));
            var at = IPEndPoint.Parse(address);
            using var answer = await AcceptsAsync(at.Address, at.Port)
                ? await http.GetAsync(new Uri($"http://{address}/readyz"))
                : null;
            return answer?.IsSuccessStatusCode == true;
        });
    }

    private async Task<NodeUnderTest> NewAsync(
        int clientPort, int peerPort, string members, string peers, bool hasIPv6 = true)
    {
        // With the first variable, the runtime behaves as on a kernel without IPv6.
        var place = new NodePlace("0.0.0.0", "0.0.0.0",
        [
            "env", $"DOTNET_SYSTEM_NET_DISABLEIPV6={(hasIPv6 ? 0 : 1)}",
            $"SYNOD_ADVERTISE_CLIENT_URLS=http://{(hasIPv6 ? "[::1]" : "127.0.0.1")}:{clientPort}",
        ]);
        _nodes.Add(new NodeUnderTest(
            await SynodExecutable.PathAsync(), $"n{_nodes.Count + 1}", _directory, clientPort, peerPort, members,
            place.Opened() with { PeerScheme = peers }));
        return _nodes[^1];
    }
}
