namespace Synod.EndToEnd.Tests;

/// <summary><c>synod init</c> prepares the founders once. After that, an empty directory only joins.</summary>
public sealed class FoundingTests(ITestOutputHelper output)
{
    private const string Warning = "could found a second cluster";

    private static readonly string[] Existing = ["--initial-cluster-state", "existing"];

    [Fact]
    public async Task Prepared_founders_form_a_cluster_once_and_the_status_no_longer_warns()
    {
        await using var cluster = await TestCluster.StartAsync(output, 2, "--initial-cluster-state", "new");
        await cluster.Nodes[0].WaitForLineAsync(Warning);
        await cluster.WaitUntilReadyAsync(cluster.Nodes[0]);
        Assert.Contains(Warning, (await SynodAsync("status", "--endpoints", cluster.Endpoints)).Error);
        await WipeAsync();

        foreach (var node in cluster.Nodes)
        {
            string[] init =
            [
                "init", "--name", node.Name, "--data-dir", node.DataDirectory,
                "--initial-cluster", cluster.InitialCluster,
            ];
            Assert.Equal(0, (await SynodAsync(init)).ExitCode);
            Assert.Contains("belongs to a member already", (await SynodAsync(init)).Error);
            node.Start(Existing);
        }

        await cluster.PutEventuallyAsync("key", "value");
        Assert.DoesNotContain(Warning, (await SynodAsync("status", "--endpoints", cluster.Endpoints)).Everything);
        await WipeAsync();
        var mistyped = await SynodAsync(
            "init", "--name", cluster.Nodes[1].Name, "--data-dir", cluster.Nodes[1].DataDirectory,
            "--initial-cluster", $"{cluster.InitialCluster},n9=http://127.0.0.1:9");
        Assert.Equal(0, mistyped.ExitCode);
        foreach (var node in cluster.Nodes)
        {
            node.Start(Existing);
        }
        await cluster.Nodes[0].WaitForLineAsync("no cluster admits this node", "run synod init for each founder");
        await cluster.Nodes[1].WaitForLineAsync("no cluster admits this node", "prepared with another");

        async Task WipeAsync()
        {
            foreach (var node in cluster.Nodes)
            {
                await node.KillAsync();
                node.Wipe();
            }
        }
    }

    private static async Task<CommandResult> SynodAsync(params string[] arguments) =>
        await RunningCommand.RunAsync(await SynodExecutable.PathAsync(), arguments);
}
