namespace Synod.Embedding.Tests;

/// <summary>Clusters in the memory of a test.</summary>
public sealed class TestClusterTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public async Task A_cluster_in_memory_keeps_its_keys_when_nodes_restart(int stoppedBefore)
    {
        await using var cluster = await SynodTestCluster.StartAsync(3);
        (await cluster.Nodes[0].Keys.PutAsync("greeting", "hello")).EnsureDone();
        await Task.WhenAll(Enumerable.Range(0, stoppedBefore).Select(cluster.StopAsync));
        for (var i = 0; i < 3; i++)
        {
            await cluster.RestartAsync(i);
        }
        foreach (var node in cluster.Nodes)
        {
            Assert.Equal("hello", (await node.Keys.GetAsync("greeting"))!.Value.ToString());
        }
    }
}
