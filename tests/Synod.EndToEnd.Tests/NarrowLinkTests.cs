using Synod.EndToEnd.Tests.Links;

namespace Synod.EndToEnd.Tests;

/// <summary>It runs alone. The relays live in this process, so a test of overload can stall the good links.</summary>
[CollectionDefinition(nameof(NarrowLinkTests), DisableParallelization = true)]
[Collection(nameof(NarrowLinkTests))]
public sealed class NarrowLinkTests(ITestOutputHelper output)
{
    private const int Clients = 8;
    private const long NarrowBytesPerSecond = 64 << 10;
    private const int LargeBytes = 512 << 10;
    private static readonly TimeSpan SlowEachWay = TimeSpan.FromMilliseconds(100);

    [Checklist("30")]
    [Fact]
    [Trait("Category", "Long")]
    public async Task A_member_behind_a_narrow_link_does_not_slow_the_others_and_catches_up_and_may_lead_behind_a_slow_one()
    {
        var (narrow, good) = (new LinkWeather(), new LinkWeather());
        await using var relays = RelaySet.Of(good, good, narrow);
        await using var cluster = await TestCluster.StartBehindAsync(output, relays.All);
        var (behind, others) = (cluster.Nodes[2], cluster.Nodes.Take(2).ToArray());
        await cluster.MoveLeadAsync(others[0]);
        var history = new History();
        using var clients = new RecordingClients(cluster, history);
        clients.Start(Clients);
        (narrow.BytesPerSecond, narrow.Delay) = (NarrowBytesPerSecond, SlowEachWay);
        var large = 0;
        await TestCluster.WaitAsync("the leader tells of the narrow link", async () =>
        {
            await cluster.PutEventuallyAsync($"large/{++large}", new string('x', LargeBytes), others);
            return others[0].HasLine(" WARN ", "queue to n3 is full");
        });
        Assert.Null(await cluster.LocalValueAsync(behind, $"large/{large}"));
        await history.WaitForMoreAsync("beside the narrow link");
        narrow.BytesPerSecond = long.MaxValue;
        await TestCluster.WaitAsync("n3 caught up", async () =>
            await cluster.LocalValueAsync(behind, $"large/{large}") is not null);
        await cluster.MoveLeadAsync(behind);
        await history.WaitForMoreAsync("under a leader behind a slow link");
        narrow.Clear();
        await clients.StopAsync();
        await CrashTests.JudgeOnEveryNodeAsync(cluster, history);
        await MemberSums.WaitUntilEqualAsync(cluster);
    }
}
