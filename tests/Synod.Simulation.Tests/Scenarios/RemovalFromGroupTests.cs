using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Life;
using Synod.Simulation.WholeNodes.Machines;
using Synod.Simulation.WholeNodes.Operators;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>
/// A group follows a removal late. The operator discards the member if its removal succeeds, and otherwise lets it run.
/// The group must survive a lost disk in both cases.
/// </summary>
public sealed class RemovalFromGroupTests
{
    /// <summary>The group would keep four voters, so it would need all three disks that remain.</summary>
    [Fact]
    public void A_group_without_a_leader_survives_a_lost_disk_after_a_removal() => LedCluster.Run(
        async cluster =>
        {
            var (asked, faulty, removed) = (cluster.Members[0], cluster.Members[2], cluster.Members[3]);
            await StopGroupAsync(cluster, faulty);
            removed.Stop();
            await cluster.PassAsync(5);

            await RemoveAsync(cluster, removed, asked);
            ReplaceDisk(cluster, faulty);

            await AssertGroupServesAsync(cluster);
        },
        members: 4);

    /// <summary>The group runs without the member, but needs all three others until it has dropped its vote.</summary>
    [Fact]
    public void The_removal_of_a_member_that_is_down_waits_for_a_slow_group() => LedCluster.Run(
        async cluster =>
        {
            var (asked, faulty, removed) = (cluster.Members[0], cluster.Members[2], cluster.Members[3]);
            removed.Stop();
            await cluster.PassAsync(5);
            SlowGroup(cluster);

            Assert.True(await RemoveAsync(cluster, removed, asked));
            ReplaceDisk(cluster, faulty);

            await AssertGroupServesAsync(cluster);
        },
        members: 4);

    /// <summary>The group has a leader and needs the removed member, but it follows later than the keys.</summary>
    [Fact]
    public void A_member_whose_copy_has_stopped_answers_when_the_group_has_followed() => LedCluster.Run(
        async cluster =>
        {
            var (asked, removed) = (cluster.Members[0], cluster.Members[3]);
            await StopGroupAsync(cluster, asked);
            await cluster.PassAsync(5);
            SlowGroup(cluster);

            Assert.True(await RemoveAsync(cluster, removed, asked));
            ReplaceDisk(cluster, asked);

            await AssertGroupServesAsync(cluster);
        },
        members: 4);

    /// <summary>Scripts take the refusal of an unknown member for a success.</summary>
    [Fact]
    public void A_repeated_removal_waits_again_until_no_group_needs_the_member() => LedCluster.Run(
        async cluster =>
        {
            var (asked, faulty, removed) = (cluster.Members[0], cluster.Members[2], cluster.Members[3]);
            var removal = RemovalOf(removed, asked);
            await StopGroupAsync(cluster, faulty);
            removed.Stop();
            cluster.Members.Remove(removed);
            await cluster.PassAsync(5);

            Assert.Equal("TimedOut", await cluster.Tools.AnswerAsync(asked.Process!, removal));
            Assert.Equal("TimedOut", await cluster.Tools.AnswerAsync(cluster.Members[1].Process!, removal));
            Assert.Equal(removal.PublicId, Assert.Single(asked.Process!.Keys.Service.LeavingMembers).PublicId);
            var last = cluster.Tools.AnswerAsync(asked.Process!, removal);
            await cluster.PassAsync(0.5);
            faulty.Stop();
            cluster.Tools.Start(faulty);
            Assert.Equal("done", await last);

            await cluster.Tools.AwaitRemovalAsync();
            await cluster.PassAsync(2);
            Assert.Equal("NotFound", await cluster.Tools.AnswerAsync(asked.Process!, removal));
        },
        members: 4);

    /// <summary>The asked member lacks the code of the group, so only the reports of its peers show the vote.</summary>
    [Fact]
    public void A_member_without_a_copy_answers_when_the_group_has_followed() => LedCluster.Run(
        async cluster =>
        {
            var (asked, removed) = (cluster.Members[0], cluster.Members[3]);
            RestartWithoutGroup(asked);
            await cluster.PassAsync(8);
            SlowGroup(cluster);

            Assert.True(await RemoveAsync(cluster, removed, asked));
            ReplaceDisk(cluster, asked);

            await AssertGroupServesAsync(cluster);
        },
        members: 4);

    [Fact]
    public void A_member_without_a_copy_waits_for_a_group_without_a_leader() => LedCluster.Run(
        async cluster =>
        {
            var (asked, removed) = (cluster.Members[0], cluster.Members[3]);
            RestartWithoutGroup(asked);
            removed.Stop();
            await cluster.PassAsync(8);

            await RemoveAsync(cluster, removed, asked);
            ReplaceDisk(cluster, asked);

            await AssertGroupServesAsync(cluster);
        },
        members: 4);

    [Theory]
    [InlineData(3, 0.0)]
    [InlineData(4, 0.0)]
    [InlineData(4, 5.0)]
    public void The_removal_of_a_dead_leader_of_the_group_succeeds(int members, double secondsDead) => LedCluster.Run(
        async cluster =>
        {
            var removed = cluster.Members.Single(static member =>
                member.Process!.Find(NodeWorld.Group)!.Log!.Status.Leader == member.Process.Record.Node);
            removed.Stop();
            await cluster.PassAsync(secondsDead);

            Assert.True(await RemoveAsync(cluster, removed, cluster.OtherThan(removed)));
        },
        members: members);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_removal_of_a_learner_waits_for_no_group_without_a_leader(bool isDead) => LedCluster.Run(
        async cluster =>
        {
            var learner = await cluster.Tools.AddLearnerAsync();
            await cluster.PassAsync(5);
            await StopGroupAsync(cluster, cluster.Members[1]);
            await StopGroupAsync(cluster, cluster.Members[2]);
            if (isDead)
            {
                learner.Stop();
            }
            await cluster.PassAsync(5);

            Assert.True(await RemoveAsync(cluster, learner, cluster.Members[0]));
        });

    /// <summary>The group cannot follow the demotion, which gives the learner no vote.</summary>
    [Fact]
    public void The_removal_of_a_learner_waits_for_no_group_that_has_missed_another_change() => LedCluster.Run(
        async cluster =>
        {
            var learner = await cluster.Tools.AddLearnerAsync();
            await cluster.PassAsync(5);
            await StopGroupAsync(cluster, cluster.Members[1]);
            await StopGroupAsync(cluster, cluster.Members[2]);
            await cluster.PassAsync(5);
            await cluster.Tools.DemoteAsync(cluster.Members[3]);
            await cluster.PassAsync(5);

            Assert.True(await RemoveAsync(cluster, learner, cluster.Members[0]), "the removal times out");
        },
        members: 4);

    [Fact]
    public void A_member_without_a_copy_removes_a_learner_while_a_group_has_no_leader() => LedCluster.Run(
        async cluster =>
        {
            var learner = await cluster.Tools.AddLearnerAsync();
            await cluster.PassAsync(5);
            RestartWithoutGroup(cluster.Members[0]);
            await StopGroupAsync(cluster, cluster.Members[1]);
            await cluster.PassAsync(8);

            Assert.True(await RemoveAsync(cluster, learner, cluster.Members[0]));
        });

    /// <summary>The group lacks the second of four votes, so it cannot follow the demotion.</summary>
    [Fact]
    public void A_member_without_a_copy_waits_for_a_group_that_still_counts_the_vote_of_a_learner() => LedCluster.Run(
        async cluster =>
        {
            var (asked, demoted) = (cluster.Members[0], cluster.Members[3]);
            RestartWithoutGroup(asked);
            await StopGroupAsync(cluster, cluster.Members[1]);
            await cluster.PassAsync(8);
            await cluster.Tools.DemoteAsync(demoted);
            await cluster.PassAsync(3);

            Assert.Equal("TimedOut", await cluster.Tools.AnswerAsync(asked.Process!, RemovalOf(demoted, asked)));
        },
        members: 4);

    [Fact]
    public void A_member_without_a_copy_answers_the_repeated_removal_of_a_learner() => LedCluster.Run(
        async cluster =>
        {
            var (asked, learner) = (cluster.Members[0], await cluster.Tools.AddLearnerAsync());
            await cluster.PassAsync(5);
            RestartWithoutGroup(asked);
            await StopGroupAsync(cluster, cluster.Members[1]);
            await cluster.PassAsync(8);
            var removal = RemovalOf(learner, asked);

            Assert.Equal("done", await cluster.Tools.AnswerAsync(asked.Process!, removal));
            Assert.Equal("done", await cluster.Tools.AnswerAsync(asked.Process!, removal));
        });

    /// <summary>The list of the stopped copy lacks the removed member, although the group needs its vote.</summary>
    [Fact]
    public void A_member_whose_copy_has_stopped_waits_for_a_voter_that_has_joined_since() => LedCluster.Run(
        async cluster =>
        {
            var asked = cluster.Members[0];
            await StopGroupAsync(cluster, asked);
            var removed = await cluster.Tools.AddLearnerAsync();
            await cluster.Tools.PromoteAsync(removed);
            await cluster.PassAsync(8);
            SlowGroup(cluster);

            Assert.True(await RemoveAsync(cluster, removed, asked));
            ReplaceDisk(cluster, asked);

            await AssertGroupServesAsync(cluster);
        });

    /// <summary>With the vote of the discarded member, the group would need all three disks that remain.</summary>
    [Fact]
    public void A_group_that_is_promoting_a_removed_member_survives_a_lost_disk() => LedCluster.Run(
        async cluster =>
        {
            var (asked, faulty) = (cluster.Members[0], cluster.Members[1]);
            var removed = await cluster.Tools.AddLearnerAsync();
            await cluster.PassAsync(8);
            var slow = new ActorFault("journal", Number: 1) { Pause = TimeSpan.FromMilliseconds(300) };
            cluster.Members.ForEach(member => member.ActorFault = slow);
            await cluster.Tools.PromoteAsync(removed);
            var removal = RemovalOf(removed, asked);

            removed.Disk.IsSuspect = true;
            await cluster.Tools.RetryAsync("the removal fails", () => cluster.Tools.AskAsync(asked.Process!, removal));
            removed.Stop();
            cluster.Members.Remove(removed);
            await cluster.PassAsync(0.3);
            ReplaceDisk(cluster, faulty);
            cluster.Members.ForEach(static member => member.ActorFault = null);
            await cluster.PassAsync(5);

            await AssertGroupServesAsync(cluster);
        });

    /// <summary>Until the new voters have elected a leader, a power failure brings the vote back.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_group_survives_a_power_failure_and_a_lost_disk_after_a_removal(bool isDemoted) => LedCluster.Run(
        async cluster =>
        {
            var (asked, faulty, removed) = (cluster.Members[0], cluster.Members[1], cluster.Members[3]);
            var slow = new ActorFault("journal", Number: 1) { Pause = TimeSpan.FromMilliseconds(100) };
            cluster.Members.ForEach(member => member.ActorFault = slow);
            if (isDemoted)
            {
                await cluster.Tools.DemoteAsync(removed);
            }
            var removal = RemovalOf(removed, asked);
            removed.Disk.IsSuspect = true;
            await cluster.Tools.RetryAsync("the removal fails", () => cluster.Tools.AskAsync(asked.Process!, removal));
            removed.Stop();
            cluster.Members.Remove(removed);
            cluster.Members.ForEach(static member => member.ActorFault = null);
            cluster.Members.FindAll(member => member != faulty)
                .ForEach(static member => member.Crash(losesPower: true, TimeSpan.FromSeconds(1)));
            ReplaceDisk(cluster, faulty);
            await cluster.PassAsync(5);

            await AssertGroupServesAsync(cluster);
        },
        members: 4);

    [Fact]
    public void A_member_answers_its_own_removal() => LedCluster.Run(
        async cluster => Assert.True(await RemoveAsync(cluster, cluster.Members[3], cluster.Members[3])),
        members: 4);

    [Theory]
    [InlineData(0.0)]
    [InlineData(0.3)]
    [InlineData(1.0)]
    [InlineData(2.0)]
    public void A_dead_member_is_removed_while_a_group_begins(double seconds) => LedCluster.Run(
        async cluster =>
        {
            var (asked, removed) = (cluster.Members[0], cluster.Members[3]);
            removed.Stop();
            asked.Stop();
            cluster.World.Stores.Add(NodeWorld.Tree);
            cluster.Tools.Start(asked, [.. cluster.World.Stores]);
            await cluster.Tools.UntilAsync(
                static () => "no store begins", () => asked.Reachable?.Find(NodeWorld.Tree) is not null);
            await cluster.PassAsync(seconds);

            Assert.True(await RemoveAsync(cluster, removed, asked));
        },
        members: 4);

    private static RemoveMember RemovalOf(NodeMachine removed, NodeMachine asked) =>
        new(OperatorTools.EntryOf(removed.Settings.Name, asked.Process!.Keys.Node.Membership.List)!.PublicId);

    private static void RestartWithoutGroup(NodeMachine member)
    {
        member.Stop();
        member.Settings = member.Settings with { Flags = [StoreName.Registers], LacksCodeOf = NodeWorld.Group };
        member.Start();
    }

    private static void SlowGroup(LedCluster cluster) => cluster.Members.ForEach(static member =>
        member.ActorFault = new ActorFault("core", Number: 1) { Pause = TimeSpan.FromMilliseconds(50) });

    private static async Task StopGroupAsync(LedCluster cluster, NodeMachine member)
    {
        member.IsUnattended = true;
        member.Process!.Find(NodeWorld.Group)!.Log!.Stop();
        await cluster.PassAsync(1);
    }

    private static async Task<bool> RemoveAsync(LedCluster cluster, NodeMachine removed, NodeMachine asked)
    {
        var board = asked.Process!.Keys.Node.Membership;
        removed.Disk.IsSuspect = true;

        var isDone = await cluster.Tools.AskAsync(asked.Process, new RemoveMember(Entry()!.PublicId));

        Assert.False(Entry()?.IsVoter == true, "the removal is refused");
        removed.Stop();
        if (!isDone)
        {
            cluster.Tools.Start(removed);
        }
        cluster.Members.Remove(removed);
        return isDone;

        MemberEntry? Entry() => OperatorTools.EntryOf(removed.Settings.Name, board.List);
    }

    private static void ReplaceDisk(LedCluster cluster, NodeMachine member)
    {
        member.Stop();
        member.Wipe();
        member.Settings = cluster.Tools.AsExisting(member);
        cluster.Tools.Start(member);
    }

    private static Task AssertGroupServesAsync(LedCluster cluster) => cluster.Tools.RetryAsync(
        "the group takes no write",
        async () => cluster.Members[0].Reachable?.Find(NodeWorld.Group) is { } group
            && await PlainWrites.CommandAsync(group, new byte[100]) is not null);
}
