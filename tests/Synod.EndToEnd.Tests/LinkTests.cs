using Synod.EndToEnd.Tests.Links;

namespace Synod.EndToEnd.Tests;

/// <summary>Links that are bad and not cut: bytes that come late, or as others than were sent.</summary>
public sealed class LinkTests(ITestOutputHelper output)
{
    private const int Members = 3;
    private const int Clients = 8;
    private const int FlipOneIn = 100;
    private const int FlipsLeast = 100;
    private static readonly TimeSpan SlowEachWay = TimeSpan.FromMilliseconds(100);

    [Checklist("44")]
    [Fact]
    public async Task Bytes_that_change_between_peers_cost_connections_and_no_write()
    {
        var weather = new LinkWeather();
        await using var relays = RelaySet.Of(Members, weather);
        await using var cluster = await TestCluster.StartBehindAsync(output, relays.All);
        var history = new History();
        using var clients = new RecordingClients(cluster, history);
        clients.Start(Clients);
        await history.WaitForMoreAsync("before the first flip");
        weather.FlipOneIn = FlipOneIn;
        await TestCluster.WaitAsync("bits were turned over", () => Task.FromResult(weather.Flipped >= FlipsLeast));
        await history.WaitForMoreAsync("while bits are turned over");
        await TestCluster.WaitAsync("every member tells of it", () => Task.FromResult(
            cluster.Nodes.All(node => node.HasLine(" WARN ", "a damaged frame arrived"))));
        weather.Clear();
        await history.WaitForMoreAsync("when all is well again");
        await clients.StopAsync();
        await CrashTests.JudgeOnEveryNodeAsync(cluster, history);
        await MemberSums.WaitUntilEqualAsync(cluster);
        Assert.All(cluster.Nodes, node => Assert.True(node.IsRunning, $"{node.Name} ended"));
    }

    [Fact]
    public async Task Over_slow_links_writes_go_on_and_another_leader_is_found()
    {
        var weather = new LinkWeather();
        await using var relays = RelaySet.Of(Members, weather);
        await using var cluster = await TestCluster.StartBehindAsync(output, relays.All);
        var history = new History();
        using var clients = new RecordingClients(cluster, history);
        weather.Delay = SlowEachWay;
        clients.Start(Clients);
        await history.WaitForMoreAsync("over slow links");
        var killed = await cluster.LeaderAsync();
        await killed.KillAsync();
        await history.WaitForMoreAsync("without the leader");
        killed.Start();
        await cluster.WaitUntilServingAsync(killed);
        await history.WaitForMoreAsync("when it is back");
        await clients.StopAsync();
        await CrashTests.JudgeOnEveryNodeAsync(cluster, history);
    }
}
