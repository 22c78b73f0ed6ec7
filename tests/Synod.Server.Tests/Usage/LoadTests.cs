using Synod.Api.Zeo.Tests;
using Synod.EndToEnd.Tests.Overload;

namespace Synod.Server.Tests.Usage;

[Trait("Category", "Slow")]
public sealed class LoadTests : UsageTest
{
    [Fact]
    public async Task Requests_add_up_over_the_members_and_a_member_that_is_down_is_named()
    {
        string[] peers = [.. Enumerable.Range(0, 3).Select(static _ => $"{ServerUnderTest.FreeUrl()}")];
        var cluster = $"--initial-cluster=n0={peers[0]},n1={peers[1]},n2={peers[2]}";
        var nodes = await Task.WhenAll(
            peers.Select((peer, n) => StartAsync($"n{n}", cluster, "--listen-peer-urls", peer)));
        await AddUserAsync("shop", "--prefix=shop/");
        await RequireLoginsAsync();
        User = "shop";
        foreach (var node in nodes.Reverse())
        {
            Endpoint = $"http://127.0.0.1:{node.ClientPort}";
            await RunAsync(0, "put", "shop/a", new string('v', 10_000));
        }

        var own = await LoadAsync();
        var row = Assert.Single(own.Rows);
        Assert.Equal(("shop", "etcd", 3), (row.User, row.Protocol, row.Requests));
        Assert.InRange(row.ReceivedBytes, 30_000, 30_100);
        Assert.Equal(["n0", "n1", "n2"], own.Members);
        User = "root";
        Assert.Equal([row], (await LoadAsync()).Rows.Where(static each => each.User is not ("" or "root")));

        await nodes[2].Host.StopAsync();
        // A login needs a leader, which the others may first have to elect.
        await UntilAsync(async () => (await Http.GetAsync($"{Endpoint}/health")).IsSuccessStatusCode);
        Assert.Equal(2, (await LoadAsync()).Rows.Single(static each => each.User == "shop").Requests);
        Assert.Equal(
            "synod: the answer is partial. The requests of n2 are missing, because it does not answer.", Error.Trim());
    }

    [Fact]
    public async Task Each_protocol_counts_for_the_user_of_its_connection_and_strangers_see_no_name()
    {
        var (redis, tree) = (new RedisPort(TestPorts.Take()), new ZooKeeperPort(TestPorts.Take()));
        var monitoring = ServerUnderTest.FreeUrl();
        await StartAsync(
            "n1", $"--listen-redis-urls=redis://127.0.0.1:{redis.Number}", $"--listen-metrics-urls={monitoring}",
            $"--listen-zookeeper-urls=zookeeper://127.0.0.1:{tree.Number}");
        await AddUserAsync("shop", "--all-data");
        await RequireLoginsAsync();

        await SendAsync(redis, [new(Bytes("AUTH shop secret\r\n"), "+OK"), .. redis.Write(1, 5000), redis.Read(1)]);
        await SendAsync(tree, [ZooKeeperPort.LogIn("shop:secret"), .. tree.Write(1, 5000), tree.Read(1)]);
        Assert.StartsWith(
            "-WRONGPASS", await PortClient.RunAsync(redis, [new(Bytes("AUTH guessed wrong\r\n"), "+OK")], default),
            StringComparison.Ordinal);

        await UntilAsync(async () => (await LoadAsync()).Rows.Count(static row =>
            row is { User: "shop", Requests: >= 2, ReceivedBytes: > 5000, SentBytes: > 5000 }) == 2);
        var metrics = await Http.GetStringAsync($"{monitoring}/metrics");
        Assert.Contains(
            "synod_user_requests_total{api=\"redis\",user=\"shop\"} 3\n", metrics, StringComparison.Ordinal);
        Assert.DoesNotContain("guessed", metrics, StringComparison.Ordinal);
        Assert.DoesNotContain("shop", await Http.GetStringAsync($"{Endpoint}/metrics"), StringComparison.Ordinal);
    }
}
