using System.Net;

namespace Synod.EndToEnd.Tests;

/// <summary><c>synod member drain</c> and <c>--leader-priority</c> on three real processes.</summary>
public sealed class DrainCommandTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Root_drains_the_preferred_leader_and_no_second_member()
    {
        await using var cluster = await TestCluster.StartAsync(output, 3, "--leader-priority", TestCluster.NodeNumber);
        await Task.WhenAll(cluster.Nodes.Select(cluster.WaitUntilReadyAsync));
        var entry = cluster.Nodes[0].ClientUrl;
        await LeadsAsync("n3");
        await ExpectAsync(0, "n3 has 3", "status");

        await ExpectAsync(0, "n3 is drained", "member", "drain", "n3");
        Assert.NotEqual("n3", (await cluster.LeaderAsync()).Name);
        await ExpectAsync(0, "on n3: the member is drained", "status");
        await ExpectAsync(1, "n1 must not stop", "member", "drain", "n1");
        await ExpectAsync(0, "n3 is not drained", "member", "drain", "n3", "--undo");
        await LeadsAsync("n3");

        using var browser = new HttpClient { DefaultRequestHeaders = { { "Origin", "http://localhost" } } };
        using var answer = await browser.PostAsync(new Uri($"{entry}/drain"), null);
        Assert.Equal(HttpStatusCode.Forbidden, answer.StatusCode);

        string[] steps = ["user add root:secret", "user add alice:secret", "auth enable"];
        foreach (var step in steps)
        {
            Assert.Equal(0, (await RunningCommand.EtcdctlAsync(entry, step.Split(' '))).ExitCode);
        }
        await ExpectAsync(1, "the role root", "member", "drain", "n1", "--user", "alice:secret");
        await ExpectAsync(0, "n1 is drained", "member", "drain", "n1", "--user", "root:secret");
        await cluster.Nodes[0].WaitForLineAsync("MemberDrain", "root");

        Task LeadsAsync(string name) =>
            TestCluster.WaitAsync($"{name} leads", async () => (await cluster.FindLeaderAsync())?.Name == name);

        async Task ExpectAsync(int exitCode, string text, params string[] words)
        {
            var result = await RunningCommand.RunAsync(
                await SynodExecutable.PathAsync(), [.. words, "--endpoints", entry, "--timeout", "30"]);
            Assert.Contains(text, result.Everything);
            Assert.Equal(exitCode, result.ExitCode);
        }
    }
}
