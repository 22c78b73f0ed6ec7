using Synod.EndToEnd.Tests.Security;

namespace Synod.EndToEnd.Tests.Operators;

/// <summary>Commands that root runs on the directory of a service.</summary>
[Trait("Category", "Root")]
public sealed class RootCommandTests(ITestOutputHelper output)
{
    private const string Service = "4711";

    [Fact]
    public async Task A_recovery_keeps_TLS_and_the_owner_of_the_directory()
    {
        await using var secured = new SecuredCluster();
        await secured.StartAsync(output);
        var node = secured.First;
        await node.KillAsync();
        await RunningCommand.RunAsync("chown", "-R", $"{Service}:{Service}", node.DataDirectory);
        Directory.CreateSymbolicLink(Path.Combine(node.DataDirectory, "link"), secured.Files);
        var recover = $"recover --from-node {node.DataDirectory} --yes";

        Assert.Contains(
            "n1 uses TLS", await SecuredCluster.SynodAsync($"{recover} --peer-url http://127.0.0.1:{node.PeerPort}"));
        Assert.Contains("Done, at revision", await SecuredCluster.SynodAsync(recover));

        Assert.Equal("", await FindAsync(node.DataDirectory, "!", "-uid", Service));
        Assert.Equal("", await FindAsync(secured.Files, "-uid", Service));
    }

    [Fact]
    public async Task A_founding_and_a_run_keep_the_owner_of_the_directory()
    {
        await using var cluster = await TestCluster.StartAsync(output, 1);
        var node = cluster.Nodes[0];
        await node.KillAsync();
        node.Wipe();
        await RunningCommand.RunAsync("install", "-d", "-m", "700", "-o", Service, node.DataDirectory);

        Assert.Contains("is member n1", await SecuredCluster.SynodAsync(
            $"init --name n1 --data-dir {node.DataDirectory} --initial-cluster {cluster.InitialCluster}"));
        Assert.Equal("", await FindAsync(node.DataDirectory, "!", "-uid", Service));

        node.Start();
        await cluster.WaitUntilReadyAsync(node);
        Assert.Equal(0, await node.TerminateAsync());
        Assert.Equal("", await FindAsync(node.DataDirectory, "!", "-uid", Service));
    }

    private static async Task<string> FindAsync(params string[] words) =>
        (await RunningCommand.RunAsync("find", words)).Everything;
}
