using Synod.Client;

namespace Synod.Embedding.Tests;

/// <summary>Three members that refuse long writes.</summary>
public sealed class LongWriteTests
{
    /// <summary>Each key counts as 2,500 short ones, so 30 fill a lease, and 41 are too many for a deletion.</summary>
    private static string KeyAt(int number) => $"k{number:d2}".PadRight(2499 * 512);

    [Fact]
    [Trait("Category", "Long")]
    public async Task Every_member_counts_the_keys_that_came_through_others_or_during_its_absence()
    {
        await using var cluster = await SynodTestCluster.StartAsync(3, static each => each.RefuseLongWrites = true);
        var lease = await cluster.Client.Leases.GrantAsync(TimeSpan.FromMinutes(10));
        await cluster.StopAsync(2);
        for (var i = 0; i < 41; i++)
        {
            var keys = cluster.Nodes[i % 2].Keys;
            while (await Failing.FailureOfAsync(
                i < 30 ? keys.PutAsync(KeyAt(i), "", lease) : keys.PutAsync(KeyAt(i), "")) is { } failure)
            {
                Assert.True(failure.IsOutcomeUnknown, failure.Message); // The leader may have stopped.
            }
        }
        await cluster.RestartAsync(2);
        foreach (var node in cluster.Nodes.Reverse())
        {
            await AssertRefusedAsync(node.Keys.DeleteAsync(KeyRange.Prefix("k")));
            await AssertRefusedAsync(node.Keys.PutAsync("more", "", lease));
        }
        await lease.DisposeAsync();
        (await cluster.Nodes[2].Keys.DeleteAsync(KeyRange.Prefix("k"))).EnsureDone();

        static async Task AssertRefusedAsync(Task change) =>
            Assert.Contains("--refuse-long-writes", await Failing.RefusedAsync(change), StringComparison.Ordinal);
    }
}
