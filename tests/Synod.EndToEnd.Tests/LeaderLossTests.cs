using System.Collections.Concurrent;
using System.Diagnostics;

namespace Synod.EndToEnd.Tests;

/// <summary>A member is cut off from the others, and its clients still reach it.</summary>
public sealed class LeaderLossTests(ITestOutputHelper output)
{
    private const string Renewing = """synod_api_calls_running{method="/etcdserverpb.Lease/LeaseKeepAlive"} 1""";

    [Fact]
    [Trait("Category", "Root")]
    public async Task A_lease_of_5_seconds_outlives_the_member_through_which_it_is_renewed()
    {
        await using var network = await TestNetwork.CreateAsync(3);
        // etcdctl renews every 1.7 s, and opens another stream half a second after the end of the last.
        await using var cluster = await TestCluster.StartAsync(
            output, network.Places, static _ =>
                Task.CompletedTask, "--election-timeout", "500", "--heartbeat-interval", "50");
        await cluster.PutEventuallyAsync("warm", "x");
        var granted = await RunningCommand.EtcdctlAsync(cluster.Endpoints, "lease", "grant", "5");
        Assert.True(granted.ExitCode == 0, granted.Everything);
        var said = new ConcurrentQueue<string>();
        using var keepAlive = StartKeepAlive(cluster, granted.Output.Split(' ')[1], said);
        try
        {
            var cut = await RenewingMemberAsync(cluster, cluster.Nodes);
            output.WriteLine($"{cut.Name} is cut off.");
            await network.CutAsync(cluster.Nodes.ToList().IndexOf(cut) + 1);
            await RenewingMemberAsync(cluster, [.. cluster.Nodes.Where(node => node != cut)]);
            said.Clear();
            await TestCluster.WaitAsync(
                "the lease is renewed through another member", () => Task.FromResult(!said.IsEmpty));
            Assert.True(said.TryPeek(out var line));
            Assert.Contains("keepalived with TTL(5)", line, StringComparison.Ordinal);
        }
        finally
        {
            keepAlive.Kill();
            await keepAlive.WaitForExitAsync();
        }
    }

    /// <summary>Waits until one of the nodes has the stream of renewals.</summary>
    private static async Task<NodeUnderTest> RenewingMemberAsync(
        TestCluster cluster, IReadOnlyList<NodeUnderTest> nodes)
    {
        NodeUnderTest? found = null;
        await TestCluster.WaitAsync("a member renews the lease", async () =>
        {
            foreach (var node in nodes)
            {
                var metrics = await cluster.GetTextAsync(node, "/metrics");
                found = metrics.Contains(Renewing, StringComparison.Ordinal) ? node : found;
            }
            return found is not null;
        });
        return found!;
    }

    private static Process StartKeepAlive(TestCluster cluster, string lease, ConcurrentQueue<string> said)
    {
        var start = new ProcessStartInfo("etcdctl", ["--endpoints", cluster.Endpoints, "lease", "keep-alive", lease])
        {
            RedirectStandardOutput = true,
        };
        start.Environment["ETCDCTL_API"] = "3";
        var process = new Process { StartInfo = start };
        process.OutputDataReceived += (_, line) =>
        {
            if (line.Data is not null)
            {
                said.Enqueue(line.Data);
            }
        };
        process.Start();
        process.BeginOutputReadLine();
        return process;
    }
}
