using System.Text;
using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Node.Discovery;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Clients;
using Synod.Simulation.WholeNodes.Files;
using Synod.Simulation.WholeNodes.Life;
using Synod.Simulation.WholeNodes.Operators;
using static Synod.Simulation.Tests.WholeNodeTests;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>Instances with discovery that have lost their place, and return with their disks.</summary>
[Trait("Category", "Slow")]
public sealed class RejoinTests
{
    /// <summary>A disk with so little free space takes no chunk.</summary>
    private const long BelowReserveBytes = 400 << 20;

    private static readonly byte[] Content = Encoding.ASCII.GetBytes("the last voter lacks this chunk");

    [Fact]
    public void A_former_voter_returns_although_the_last_voter_cannot_take_its_chunks() =>
        Run(1, [.. NodeWorld.OtherStores], discovers: true, script: static async (_, tools) =>
        {
            var returned = await LeaveVoteToFullDiskAsync(tools);

            tools.Start(returned);

            await tools.UntilAsync(static () => "it gets no vote", () =>
                tools.List is { Members.Count: 2, Voters.Voters.Count: 2 });
            Assert.True(ToleranceJudge.HasChunk(returned, Content));
            tools.Start(tools.Members.Single(static member => !member.IsOn));
            await tools.UntilAsync(static () => "a vote stays free", () => tools.List!.Voters.Voters.Count == 3);
            await tools.ProgressAsync();
            await tools.AuditAsync(returned);
        });

    [Fact]
    public void An_instance_that_has_brought_the_only_chunks_back_does_not_stop_without_a_warning() =>
        Run(1, [StoreName.Objects], discovers: true, script: static async (_, tools) =>
        {
            var returned = await LeaveVoteToFullDiskAsync(tools);
            var former = returned.Disk.Record!.Identity;
            tools.Start(returned);
            await tools.UntilAsync(static () => "it does not join again", () =>
                returned.Process is { IsServing: true, Keys.Node.Status.Serving: true } running
                && running.Record.Identity != former);
            var process = returned.Process!;

            await returned.TerminateAsync();

            Assert.Equal(MemberRole.Learner, tools.List!.Find(process.Record.Node)!.Role);
            Assert.Equal(1, process.CountOf(nameof(DiscoveryLog.VoteNotTransferred)));
        });

    /// <summary>Each world ends the start after one more change of files, until a start is complete first.</summary>
    [Fact]
    public void A_removed_instance_that_is_killed_while_it_deletes_its_files_finds_no_damage_and_keeps_none()
    {
        var changes = 1;
        while (JoinsAgainAfterCrashAt(changes))
        {
            changes++;
        }
        Assert.InRange(changes, 20, 200);
    }

    /// <returns>False if the instance has served before its crash.</returns>
    private static bool JoinsAgainAfterCrashAt(int changes)
    {
        var wasKilled = false;
        Run(1, [NodeWorld.Group], discovers: true, script: async (_, tools) =>
        {
            var removed = tools.Members[2];
            await tools.RestClientsAsync();
            await tools.RemoveAsync(removed);
            await tools.UntilAsync(static () => "it does not learn of its removal", () => removed.LastStop is not null);
            await removed.TerminateAsync();
            removed.Disk.IsSuspect = false;
            removed.CrashAtFileChange(changes);

            removed.Start();

            var first = removed.Process;
            await tools.UntilAsync(
                () => $"no start after {changes} changes", () => removed.Process is { IsServing: true });
            wasKilled = removed.Process != first;
            Assert.DoesNotContain(
                removed.Disk.Find(NodeDisk.DataDirectory)!.Tree.SelectMany(static each => each.DirectoryNames),
                static name => name == "superseded" || name.StartsWith("damaged-", StringComparison.Ordinal));
        });
        return wasKilled;
    }

    /// <summary>Two members stop together. Only they have <see cref="Content"/>.</summary>
    /// <returns>One of them that stays in the list for its chunks.</returns>
    private static async Task<NodeMachine> LeaveVoteToFullDiskAsync(OperatorTools tools)
    {
        var stopped = tools.Members[1..];
        tools.Members[0].Disk.LeaveFree(BelowReserveBytes);
        await tools.RetryAsync("no upload", () => PlainWrites.UploadAsync(
            stopped[0].Process!.Find(StoreName.Objects)!, StoreCalls.Bucket, "kept", Content));
        await Task.WhenAll(stopped.Select(static member => member.TerminateAsync()));
        Assert.Single(tools.List!.Voters.Voters);
        return stopped.First(member => tools.List.Find(member.Disk.Record!.Node)?.Role == MemberRole.Leaving);
    }
}
