namespace Synod.EndToEnd.Tests;

public sealed class FrozenLeaderStatusTests(ITestOutputHelper output)
{
    [Fact]
    public async Task The_status_shows_the_leader_that_was_elected_while_it_waited()
    {
        await using var cluster = await TestCluster.StartAsync(output, 3);
        await Task.WhenAll(cluster.Nodes.Select(cluster.WaitUntilReadyAsync));
        var frozen = await cluster.LeaderAsync();
        var entry = cluster.Nodes.First(node => node != frozen).ClientUrl;

        frozen.Pause();
        var status = await RunningCommand.RunAsync(
            await SynodExecutable.PathAsync(), ["status", "--endpoints", entry, "--timeout", "15"]);
        await frozen.KillAsync();

        Assert.Matches(@" leader +\d+ ", status.Output);
        Assert.Contains("cannot take the failure", status.Everything);
    }
}
