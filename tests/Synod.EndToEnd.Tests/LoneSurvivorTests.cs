using Synod.Client.Etcd;

namespace Synod.EndToEnd.Tests;

/// <summary>One member alone: it shows what it had shown before, or nothing at all, and never an empty store.</summary>
public sealed class LoneSurvivorTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_member_that_comes_back_alone_shows_all_that_it_had_shown(bool isKilled)
    {
        await using var cluster = await TestCluster.StartAsync(output, 3);
        foreach (var value in new[] { "1", "2" })
        {
            var leader = await cluster.LeaderAsync();
            var survivor = cluster.Nodes.First(node => node != leader);
            await cluster.PutEventuallyAsync("last", value);
            await TestCluster.WaitAsync(
                "the member has applied it", async () => await cluster.LocalValueAsync(survivor, "last") == value);
            // Two other disks may have been faster than its own: an answer that waits for the disk shows that.
            await TestCluster.WaitAsync(
                "its own disk has it", async () =>
                    await cluster.MetricAsync(survivor, "synod_queue_length{queue=\"held\"}") == 0);
            await Task.WhenAll(cluster.Nodes.Select(node => isKilled ? node.KillAsync() : node.TerminateAsync()));
            survivor.Start();
            await TestCluster.WaitAsync(
                "the member answers", async () => await TryLocalValueAsync(cluster, survivor) is not null);
            Assert.Equal(value, await cluster.LocalValueAsync(survivor, "last"));
            foreach (var other in cluster.Nodes.Where(node => node != survivor))
            {
                other.Start();
            }
            await cluster.WaitUntilServingAsync([.. cluster.Nodes]);
        }
    }

    [Fact]
    public async Task A_member_that_waits_for_its_first_start_answers_nothing_from_its_empty_store()
    {
        await using var cluster = await TestCluster.StartAsync(output, 3);
        var lonely = cluster.Nodes[0];
        await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));
        lonely.Wipe();
        lonely.Start();
        // A restart would not help it: only a probe for readiness may take it out.
        await TestCluster.WaitAsync("the member lives", async () => await TryLivenessAsync(cluster, lonely) == "ok\n");
        var refused = await Assert.ThrowsAsync<EtcdException>(() => cluster.LocalValueAsync(lonely, "last"));
        Assert.Contains("not part of a cluster", refused.Message, StringComparison.Ordinal);
        using var client = cluster.Client(lonely);
        await Assert.ThrowsAsync<EtcdException>(() => client.StatusAsync(lonely.Endpoint, CancellationToken.None));
        Assert.False(await cluster.IsServingAsync(lonely));
        Assert.Contains("synod_is_serving 0", await cluster.GetTextAsync(lonely, "/metrics"), StringComparison.Ordinal);
    }

    private static async Task<string?> TryLivenessAsync(TestCluster cluster, NodeUnderTest node)
    {
        try
        {
            return await cluster.GetTextAsync(node, "/livez");
        }
        catch (HttpRequestException)
        {
            return null; // Not listening yet.
        }
    }

    private static async Task<string?> TryLocalValueAsync(TestCluster cluster, NodeUnderTest node)
    {
        try
        {
            return await cluster.LocalValueAsync(node, "last");
        }
        catch (EtcdException)
        {
            return null; // Not listening yet.
        }
    }
}
