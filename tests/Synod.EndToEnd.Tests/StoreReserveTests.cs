using Synod.Client;

namespace Synod.EndToEnd.Tests;

public sealed class StoreReserveTests(ITestOutputHelper output)
{
    [Fact]
    public async Task One_full_member_stops_the_data_of_all_but_no_lock_until_it_dies()
    {
        await using var cluster = await TestCluster.StartAsync(output, 3);
        var small = cluster.Nodes[0];
        var large = cluster.Nodes[1];
        await using var client = new SynodClient(
            new SynodClientOptions { Endpoints = large.ClientUrl, RequestTimeout = TestCluster.Patience });
        (await client.Keys.PutAsync("data", new byte[1_400_000])).EnsureDone();
        await small.TerminateAsync();
        small.Start("--quota-backend-bytes=1000000");
        await large.WaitForLineAsync("NOSPACE");

        var refusal = await Assert.ThrowsAsync<SynodException>(() => client.Keys.PutAsync("more", "1"));
        Assert.False(refusal.IsOutcomeUnknown);
        foreach (var node in cluster.Nodes)
        {
            var locked = await RunningCommand.EtcdctlAsync(node.ClientUrl, "lock", "cleaning", "echo", "held");
            Assert.Equal("held\n", locked.Output);
        }

        await small.KillAsync();
        await cluster.PutEventuallyAsync("more", "1", large);
    }
}
