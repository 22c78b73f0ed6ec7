namespace Synod.EndToEnd.Tests;

/// <summary>Members over ZeroMQ with the keys of <c>synod keys</c>.</summary>
public sealed class PeerKeyTests(ITestOutputHelper output)
{
    [Fact]
    public async Task A_member_with_an_unknown_key_is_refused_and_the_others_go_on()
    {
        var place = NodePlace.Here with { PeerScheme = "zmq+tcp" };
        await using var cluster = await TestCluster.StartAsync(output, [place, place, place], _ => Task.CompletedTask);
        var (first, second, third) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        var good = await CreateKeysAsync(cluster, "good");
        var bad = await CreateKeysAsync(cluster, "bad");
        foreach (var node in cluster.Nodes)
        {
            await node.KillAsync();
        }
        first.Start("--peer-keys", good);
        second.Start("--peer-keys", good);
        third.Start("--peer-keys", bad);
        await cluster.WaitUntilServingAsync(first, second);
        await cluster.PutEventuallyAsync("with keys", "x", first, second);
        await first.WaitForLineAsync("Cannot reach n3");
        Assert.False(await cluster.IsServingAsync(third));

        await third.KillAsync();
        third.Start("--peer-keys", good);
        await cluster.WaitUntilServingAsync(third);
        await TestCluster.WaitAsync(
            "n3 has the key", async () => await cluster.LocalValueAsync(third, "with keys") == "x");
    }

    private static async Task<string> CreateKeysAsync(TestCluster cluster, string name)
    {
        var directory = Path.Combine(cluster.TemporaryDirectory, name);
        var created = await RunningCommand.RunAsync(
            await SynodExecutable.PathAsync(), "keys", "n1", "n2", "n3", "--directory", directory);
        Assert.True(created.ExitCode == 0, created.Everything);
        return directory;
    }
}
