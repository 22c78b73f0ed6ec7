using Synod.EndToEnd.Tests.Disks;

namespace Synod.EndToEnd.Tests;

/// <summary>A disk of one of three members that fails or is slow, under load.</summary>
public sealed class DiskFaultTests(ITestOutputHelper output)
{
    private const int Clients = 8;

    /// <summary>So many times more writes are done than a leader could do that waits for its own syncs.</summary>
    private const int TimesMore = 2;
    private const int SlowSyncs = 10;
    private static readonly TimeSpan SlowSync = TimeSpan.FromMilliseconds(300);

    [Checklist("10")]
    [Fact]
    public Task A_failing_sync_ends_leader_or_follower_and_the_others_go_on() => OnLeaderAndFollowerAsync(
        async (cluster, history, failing) =>
        {
            await using (await TracedSyncs.FailAsync(failing))
            {
                Assert.Equal(1, await failing.ExitAsync());
            }
            Assert.True(failing.HasLine(" FATAL ", "stopped serving for good: ", "write or sync of the journal"));
            Assert.True(failing.HasLine(" ERROR ", "the node ends after a fault"));
            await history.WaitForMoreAsync("without it");
            failing.Start();
            await cluster.WaitUntilServingAsync(failing);
        });

    [Checklist("31")]
    [Fact]
    public Task A_slow_disk_of_leader_or_follower_does_not_slow_the_others() => OnLeaderAndFollowerAsync(
        async (cluster, history, slow) =>
        {
            await using (await TracedSyncs.DelayAsync(slow, SlowSync))
            {
                var (done, synced) = (history.DoneCount, await SyncsAsync(cluster, slow));
                await TestCluster.WaitAsync("some slow syncs were done", async () =>
                    await SyncsAsync(cluster, slow) >= synced + SlowSyncs);
                // A node that waited for these syncs would do one write for each client and sync.
                await TestCluster.WaitAsync("writes were done that did not wait for them", async () =>
                    history.DoneCount - done > TimesMore * Clients * (await SyncsAsync(cluster, slow) - synced));
            }
        });

    [Fact]
    [Trait("Category", "Root")]
    public async Task A_leader_on_a_frozen_file_system_steps_aside_and_is_named()
    {
        FreezingDisk? disk = null;
        await using var cluster = await TestCluster.StartAsync(
            output, [NodePlace.Here, NodePlace.Here, NodePlace.Here],
            async made => disk = await FreezingDisk.MountAsync(made.Nodes[0], made.TemporaryDirectory));
        var (frozen, sound) = (cluster.Nodes[0], cluster.Nodes[1]);
        await using (disk)
        {
            await cluster.MoveLeadAsync(frozen);
            await disk!.FreezeAsync();
            await cluster.PutEventuallyAsync("key", "value", sound);

            await TestCluster.WaitAsync(
                "the leader or its successor names the stall",
                () => Task.FromResult(cluster.Nodes.Any(node => node.HasLine(" WARN ", $"{frozen.Name} has a stall"))));
            await frozen.WaitForLineAsync(" ERROR ", "the disk hangs", frozen.DataDirectory);
            Assert.Equal(0, await cluster.MetricAsync(frozen, "synod_node_ready"));
            Assert.Equal(1, await cluster.MetricAsync(frozen, "synod_disk_stalled"));
            await TestCluster.WaitAsync(
                "another member leads", async () => await cluster.MetricAsync(frozen, "synod_is_leader") == 0);
            foreach (var asked in new[] { sound, frozen })
            {
                // The new leader learns of the stall with the next report of the frozen member.
                await TestCluster.WaitAsync($"the status of {asked.Name} names the disk", async () =>
                {
                    var status = await RunningCommand.RunAsync(
                        await SynodExecutable.PathAsync(), "status", "--endpoints", asked.ClientUrl);
                    Assert.Matches(" stalled [- ]+ degraded", status.Output);
                    return status.Error.Contains("keys on n1: the disk hangs", StringComparison.Ordinal);
                });
            }

            await disk.ThawAsync();
            await cluster.WaitUntilReadyAsync(frozen);
        }
    }

    [Fact]
    [Trait("Category", "Root")]
    public async Task An_idle_follower_on_a_frozen_file_system_is_no_spare()
    {
        FreezingDisk? disk = null;
        await using var cluster = await TestCluster.StartAsync(
            output, [NodePlace.Here, NodePlace.Here, NodePlace.Here],
            async made => disk = await FreezingDisk.MountAsync(made.Nodes[0], made.TemporaryDirectory));
        var leader = cluster.Nodes[1];
        await using (disk)
        {
            await cluster.MoveLeadAsync(leader);
            await AwaitSparesAsync(1);

            await disk!.FreezeAsync();
            await AwaitSparesAsync(0);

            await disk.ThawAsync();
            await AwaitSparesAsync(1);
        }

        Task AwaitSparesAsync(int count) => TestCluster.WaitAsync(
            $"{count} members can fail",
            async () => await cluster.MetricAsync(leader, "synod_node_failures_tolerated") == count);
    }

    /// <summary>
    /// Does it to the leader, then to a follower, under load; then nothing may be lost and all members be alike.
    /// </summary>
    private async Task OnLeaderAndFollowerAsync(Func<TestCluster, History, NodeUnderTest, Task> fault)
    {
        await using var cluster = await TestCluster.StartAsync(output, 3);
        var history = new History();
        using var clients = new RecordingClients(cluster, history);
        clients.Start(Clients);
        await history.WaitForMoreAsync("before the faults");
        foreach (var isLeader in new[] { true, false })
        {
            var leader = await cluster.LeaderAsync();
            await fault(cluster, history, isLeader ? leader : cluster.Nodes.First(node => node != leader));
        }
        await clients.StopAsync();
        await CrashTests.JudgeOnEveryNodeAsync(cluster, history);
        await MemberSums.WaitUntilEqualAsync(cluster);
    }

    private static Task<double> SyncsAsync(TestCluster cluster, NodeUnderTest node) =>
        cluster.MetricAsync(node, "synod_journal_syncs_total");
}
