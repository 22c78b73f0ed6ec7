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
