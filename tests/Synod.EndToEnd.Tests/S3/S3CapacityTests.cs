namespace Synod.EndToEnd.Tests.S3;

/// <summary>The steps of docs/operate/more-members-more-space-for-s3.md.</summary>
public sealed class S3CapacityTests(ITestOutputHelper output)
{
    /// <summary>A chunk avoids the learner with a chance of 1 in 4, so some of these almost surely lie on it.</summary>
    private const int Objects = 16;

    [Fact]
    public async Task A_learner_serves_and_holds_a_share_until_its_removal_has_drained_it()
    {
        await using var s3 = new S3Cluster();
        await s3.StartAsync(output, 3, "--s3-copies", "3");
        await WaitForStatusAsync("S3 content lies on up to three members");
        var (voters, learner) = (s3.Nodes, await s3.Cluster.NewNodeAsync("n4"));
        await SynodAsync("member", "add", "n4", learner.PeerUrl, "--learner");
        s3.Start(learner, "--initial-cluster-state", "existing", "--zone", "attic");
        await s3.Cluster.WaitUntilReadyAsync(learner);
        var client = s3.Client(learner);
        await Task.WhenAll(Enumerable.Range(0, Objects).Select(i => S3Cluster.PutAsync(client, $"{i}", Content(i))));
        await AssertObjectsAsync(learner);
        Assert.NotEmpty(S3Cluster.ChunksOf(learner));

        Assert.Matches(@"\nn4 +attic +\d\d %", await WaitForStatusAsync("can lose 2 disks now"));

        Assert.Contains("The others have the content of n4", await SynodAsync("member", "remove", "n4"));
        Assert.Equal(2, await learner.ExitAsync());
        Assert.All(voters, voter => Assert.Equal(Objects, S3Cluster.ChunksOf(voter).Length));
        await AssertObjectsAsync(voters[0]);

        async Task AssertObjectsAsync(NodeUnderTest node)
        {
            var reader = s3.Client(node);
            foreach (var i in Enumerable.Range(0, Objects))
            {
                Assert.Equal(Content(i), await S3Cluster.GetAsync(reader, $"{i}"));
            }
        }

        async Task<string> WaitForStatusAsync(string text)
        {
            var status = "";
            await TestCluster.WaitAsync($"the status says \"{text}\"", async () =>
            {
                status = await SynodAsync("status");
                return status.Contains(text, StringComparison.Ordinal);
            });
            return status;
        }

        async Task<string> SynodAsync(params string[] words)
        {
            var result = await RunningCommand.RunAsync(
                await SynodExecutable.PathAsync(), [.. words, "--endpoints", s3.Nodes[0].ClientUrl, "--timeout", "30"]);
            Assert.True(result.ExitCode == 0, result.Everything);
            return result.Everything;
        }
    }

    /// <summary>One chunk, which is too long to share its file.</summary>
    private static byte[] Content(int seed) => S3Cluster.Content(seed, 300_000);
}
