namespace Synod.EndToEnd.Tests.Overload;

/// <summary>The same loads for every port of a node with all APIs in 512 MB. No load ends a store.</summary>
public sealed class OverloadTests(ITestOutputHelper output)
{
    [Fact]
    public async Task All_ports_are_overloaded_together_while_all_stores_are_full_and_serve_again()
    {
        await using var node = await LoadedNode.StartAsync(output);
        await node.PrepareAsync();
        var memory = (await node.MetricsAsync("synod_memory_bytes")).Single();
        Assert.InRange((await node.MetricsAsync("synod_memory_share_bytes")).Sum(), memory / 10 * 9, memory);

        await Task.WhenAll(node.Ports.Select(node.FillAsync));
        await node.AssertReadsAsync("filling");
        await RunLoadsAsync(node, node.Ports, 100, TimeSpan.FromSeconds(2), [4]);
        await node.AssertRecoversAsync();
    }

    [Theory]
    [Trait("Category", "Long")]
    [InlineData("etcd")]
    [InlineData("Redis")]
    [InlineData("S3")]
    [InlineData("ZEO")]
    [InlineData("ZeroMQ")]
    [InlineData("ZooKeeper")]
    public async Task One_port_is_overloaded_with_empty_and_with_full_stores_and_the_node_starts_again(string name)
    {
        await using var node = await LoadedNode.StartAsync(output);
        await node.PrepareAsync();
        ClientPort[] port = [node.Ports.Single(port => port.Name == name)];

        await RunLoadsAsync(node, port, 400, TimeSpan.FromSeconds(4), [60]);
        await Task.WhenAll(node.Ports.Select(node.FillAsync));
        await RunLoadsAsync(node, port, 800, TimeSpan.FromSeconds(6), [4, 10, 20, 60]);
        await node.RestartAsync();
        await node.AssertReadsAsync("the restart");
        await node.AssertRecoversAsync();
    }

    private static async Task RunLoadsAsync(
        LoadedNode node, IReadOnlyList<ClientPort> ports, int clients, TimeSpan each, int[] hugeMegabytes)
    {
        await RunAsync("incomplete requests", port => node.StallInRequestsAsync(port, clients, each));
        await RunAsync("unread answers", port => LoadedNode.StallInAnswersAsync(port, clients, each));
        await RunAsync("many writes", port => Task.WhenAll(
            node.FloodAsync(port, clients / 2, each),
            port is EtcdPort ? node.FloodGrpcAsync(clients / 10, each) : Task.CompletedTask));
        await RunAsync("huge values", port => node.WriteHugeAsync(port, hugeMegabytes));

        async Task RunAsync(string name, Func<ClientPort, Task> load)
        {
            await Task.WhenAll(ports.Select(port => Task.Run(() => load(port))));
            await node.AssertReadsAsync(name);
        }
    }
}
