using Synod.Blobs.Placement;
using Synod.Engine.Lifecycle;
using Synod.Node.Settings;
using Synod.Simulation.WholeNodes.Machines;
using Synod.Simulation.WholeNodes.Shares;

namespace Synod.Simulation.Tests;

/// <summary>Whole nodes with three copies of each chunk.</summary>
[Trait("Category", "Slow")]
public sealed class PlacementTests
{
    [Fact]
    public void A_join_writes_only_the_share_of_the_new_member() => Run(members: 4, async cluster =>
    {
        var written = cluster.Judge.Written;

        await cluster.JoinAsync(1);
        await cluster.SettleAsync();
        await cluster.AuditAsync();

        Assert.InRange(cluster.Judge.ChunksOn(cluster.Members[^1]).Count, 20, 60);
        Assert.Equal(cluster.Judge.ChunksOn(cluster.Members[^1]).Count, cluster.Judge.Written - written);
    });

    [Fact]
    public void Each_founder_restores_only_its_share_and_together_they_have_every_object() => Run(5, async cluster =>
    {
        await cluster.RestoreAsync(founders: 5);
        await cluster.SettleAsync();
        await cluster.AuditAsync();

        Assert.All(cluster.Members, static member => Assert.Equal(
            0, member.Process!.Find(StoreName.Objects)!.Blobs!.Counters is var c ? c.Given + c.Repaired : -1));
    });

    [Fact]
    public void After_a_recovery_the_other_machines_bring_their_shares_back() => Run(members: 5, async cluster =>
    {
        var (survivor, others) = (cluster.Members[0], cluster.Members[1..]);
        await cluster.World.Routines.DelayAsync(100); // The last put can have had its quorum without the survivor.
        cluster.Members.ForEach(static member => member.Stop());
        others.ForEach(member => cluster.Judge.Excuse(member.Disk));
        cluster.Members.RemoveAll(others.Contains);
        new OfflineTool(survivor).Recover();
        cluster.Tools.Start(survivor);
        await cluster.Tools.ReadyAsync(survivor);
        Assert.False(await cluster.Content.AuditAsync(survivor));

        foreach (var member in others)
        {
            member.Disk.KeepOnlyChunks();
            await cluster.Tools.AddLearnerAsync(member);
        }

        await cluster.Tools.RetryAsync("objects lack chunks", () => cluster.Content.AuditAsync(survivor));
    });

    [Fact]
    public void With_all_copies_again_the_voters_have_everything_and_a_learner_still_serves() => Run(5, async cluster =>
    {
        await cluster.SetCopiesAsync(ContentCopies.All);
        await cluster.SettleAsync();
        await cluster.AuditAsync();

        Assert.Equal([60, 60, 60, 0, 0], cluster.Members.Select(member => cluster.Judge.ChunksOn(member).Count));
    });

    [Fact]
    public void With_two_full_members_of_five_each_new_chunk_still_gets_three_copies() => Run(5, async cluster =>
    {
        cluster.Members[0].Disk.LeaveFree(400L << 20);
        cluster.Members[4].Disk.LeaveFree(400L << 20);
        cluster.Content.MayFail = false;

        await cluster.Content.FillAsync(10);
        await cluster.World.Routines.DelayAsync(500);

        Assert.All(cluster.Content.Needed, id =>
            Assert.InRange(cluster.Members.Count(member => cluster.Judge.ChunksOn(member).Contains(id)), 3, 5));
    });

    [Fact]
    public void New_disks_during_a_slow_move_lose_no_chunk() => Run(members: 3, async cluster =>
    {
        var voters = cluster.Members.ToList();
        await cluster.SettleAsync();
        await cluster.JoinSlowlyAsync(3);
        await cluster.World.Routines.DelayAsync(3000);
        await voters[0].Process!.Life.Health.ProveAsync();
        Assert.Equal(2, voters[0].Process!.Life.Health.Content!.FailuresTolerated);

        await cluster.Operator.ReplaceDisksAsync(voters);

        Assert.Equal(2, cluster.Operator.ReplacedDuringMoves);
        cluster.SlowDisks.Clear();
        await cluster.SettleAsync();
        await cluster.AuditAsync();
    });

    [Fact]
    public void New_disks_during_a_slow_upload_lose_none_of_its_chunks() => Run(members: 6, async cluster =>
    {
        var learners = cluster.Members[3..];

        Assert.True(await cluster.Content.PutSlowlyAsync(
            cluster.Members[0], count: 60, () => cluster.Operator.ReplaceDisksAsync(learners)));

        Assert.Equal((3, 1), (cluster.Operator.Replaced, cluster.Operator.ReplacedTogether));
        await cluster.AuditAsync();
    });

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    public void No_status_counts_the_shares_of_learners_whose_disks_hang(int asked) => Run(members: 6, async cluster =>
    {
        await cluster.SettleAsync();
        await cluster.World.Routines.DelayAsync(1500); // A probe is shared for a second.
        var health = cluster.Members[asked].Process!.Life.Health;
        var until = cluster.World.Scheduler.Now + TimeSpan.FromSeconds(4);
        cluster.Members[3..5].ForEach(learner => learner.Conditions.StalledUntil = until);

        Assert.Equal(0, (await health.ProveAsync()).FailuresTolerated);
        Assert.Equal(0, health.Content!.FailuresTolerated);
        Assert.Equal(
            ["n4 disk_stalled", "n5 disk_stalled"], health.Weaknesses.Select(static w => $"{w.Member} {w.Cause}"));

        await cluster.SettleAsync();
        Assert.Equal(1, (await health.ProveAsync()).FailuresTolerated);
        Assert.Equal(2, health.Content!.FailuresTolerated);
    });

    [Fact]
    public void A_removed_member_counts_with_its_share_while_it_drains() => Run(members: 4, async cluster =>
    {
        await cluster.SettleAsync();
        cluster.SlowDisks.Add(cluster.Members[1].Disk);
        await cluster.Tools.RemoveAsync(cluster.Members[3]);
        await cluster.World.Routines.DelayAsync(3000);
        var health = cluster.Members[0].Process!.Life.Health;

        await health.ProveAsync();

        Assert.Equal((4, 2), (health.Content!.Shares.Count, health.Content.FailuresTolerated));
    });

    [Fact]
    public void No_status_counts_the_copy_of_a_member_that_an_upload_has_left_out() => Run(members: 3, async cluster =>
    {
        await cluster.SettleAsync();

        // The member keeps the last reports of the others for some seconds.
        cluster.Tools.Accidents.Isolate([cluster.Members[2]]);

        await cluster.Content.PutSlowlyAsync(cluster.Members[0], count: 1, static () => Task.CompletedTask);

        Assert.Equal(1, cluster.Judge.AcknowledgedWithTwo);
    });

    [Fact]
    public void An_instance_with_discovery_prevents_three_copies()
    {
        var cluster = new PlacedCluster(seed: 1, machines: 3);
        cluster.World.Run(async () =>
        {
            await cluster.FoundAsync(discovers: true);
            await cluster.World.Routines.DelayAsync(3000);
            Assert.DoesNotContain(
                cluster.Members, static member => member.Process!.Find(StoreName.Objects)!.Blobs!.Placement.IsOn);
        });
        Assert.Empty(cluster.World.Violations);
    }

    [Fact]
    public void A_member_of_a_cluster_with_three_copies_does_not_run_with_discovery()
    {
        var cluster = new PlacedCluster(seed: 1, machines: 3);
        cluster.World.Run(async () =>
        {
            await cluster.FoundAsync();
            await cluster.SettleAsync();
            var member = cluster.Members[0];
            member.Stop();
            member.Settings = member.Settings with
            {
                Discovery = new DiscoveryOptions { Find = _ => Task.FromResult<IReadOnlyList<NodeUrl>>([member.Url]) },
            };
            cluster.Tools.Start(member);
            await cluster.World.Routines.DelayAsync(3000);
        });
        Assert.Contains("does not work with discovery", cluster.World.Violations[0], StringComparison.Ordinal);
    }

    private static void Run(int members, Func<PlacedCluster, Task> test)
    {
        var cluster = new PlacedCluster(seed: 1, machines: 6);
        cluster.World.Run(async () =>
        {
            await cluster.FoundAsync();
            await cluster.JoinAsync(members - 3);
            await cluster.SettleAsync();
            await cluster.Content.FillAsync(30);
            await test(cluster);
        });
        Assert.True(cluster.World.Violations.Count == 0, string.Join(Environment.NewLine, cluster.World.Violations));
    }
}
