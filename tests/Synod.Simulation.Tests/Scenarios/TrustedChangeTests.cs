using Synod.Engine.Membership;
using Synod.Engine.Requests;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Operators;
using static Synod.Simulation.Tests.WholeNodeTests;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>An operator acts at once on the answer to a change of members, or on the status during it.</summary>
public sealed class TrustedChangeTests
{
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(2, 1, false)]
    [InlineData(2, 0, true)]
    [InlineData(2, 1, true)]
    [InlineData(4, 1, false)]
    [InlineData(4, 0, true)]
    [InlineData(4, 3, true)]
    public void No_store_needs_a_member_after_the_answer_to_its_removal(int voters, int asked, bool hasAllStores) =>
        Run(1, hasAllStores ? [.. NodeWorld.OtherStores] : [], founders: voters, script: async (_, tools) =>
        {
            SlowDisks(tools);
            var removed = tools.Members[^1];

            var isDone = await RemoveAsync(tools, removed, tools.Members[asked]);

            Assert.True(isDone);
            removed.Stop();
            tools.Members.Remove(removed);
            await LosePowerAsync(tools, tools.Members[..((tools.Members.Count - 1) / 2)]);
        });

    /// <summary>With quick disks, the new leader can drop the member before that one has heard of it.</summary>
    [Fact]
    public void A_member_answers_its_own_removal_before_it_stops() =>
        Run(1, [], founders: 7, script: static async (_, tools) =>
        {
            foreach (var member in tools.Members[1..])
            {
                Assert.True(await RemoveAsync(tools, member, member));
                tools.Members.Remove(member);
                await tools.AwaitRemovalAsync();
                await tools.ProgressAsync();
            }
        });

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void The_status_allows_a_lost_disk_only_when_the_third_vote_is_stored(int asked) =>
        Run(1, [], founders: 2, script: async (_, tools) =>
        {
            var (member, learner) = (tools.Members[asked], await tools.AddLearnerAsync());
            await tools.ReadyAsync(tools.Members);
            SlowDisks(tools);

            member.Process!.Keys.Node.Submit(new Request(new PromoteMember(EntryOf(tools, learner).PublicId)));
            await tools.UntilAsync(static () => "no failure is allowed", () => AllowsFailure(member));

            await LosePowerAsync(tools, [member]);
        });

    /// <summary>The keys then have three voters. The group still has four, and needs all three that run.</summary>
    [Fact]
    public void The_status_counts_the_voters_of_a_group_that_has_not_admitted_an_empty_disk() =>
        Run(1, [NodeWorld.Group], founders: 4, script: static async (world, tools) =>
        {
            var (asked, wiped) = (tools.Members[0], tools.Members[3]);
            SlowDisks(tools);
            wiped.Stop();
            wiped.Wipe();
            wiped.Settings = tools.AsExisting(wiped);
            tools.Start(wiped, []);
            await tools.UntilAsync(static () => "no admission", () => !EntryOf(tools, wiped).IsVoter);
            wiped.Stop();
            await world.Routines.DelayAsync(10_000);

            Assert.Equal(4, asked.Process!.Find(NodeWorld.Group)!.Log!.Membership.List!.Voters.Voters.Count);
            await asked.Process.Life.Health.ProveAsync();
            Assert.False(AllowsFailure(asked));

            tools.Start(wiped);
            await tools.UntilAsync(static () => "no failure is allowed", () => AllowsFailure(asked));
        });

    private static bool AllowsFailure(NodeMachine member) => member.Process!.FailuresTolerated > 0;

    private static MemberEntry EntryOf(OperatorTools tools, NodeMachine machine) =>
        tools.List!.Members.Single(member => member.Name == machine.Settings.Name);

    private static Task<bool> RemoveAsync(OperatorTools tools, NodeMachine removed, NodeMachine asked)
    {
        var request = new Request(new RemoveMember(EntryOf(tools, removed).PublicId));
        removed.Disk.IsSuspect = true;
        asked.Process!.Keys.Node.Submit(request);
        return request.AwaitAsync(tools);
    }

    /// <summary>The operator is then faster than a sync.</summary>
    private static void SlowDisks(OperatorTools tools) => tools.Members.ForEach(
        static member => member.Conditions.SyncLeast = member.Conditions.SyncMost = TimeSpan.FromMilliseconds(40));

    private static async Task LosePowerAsync(OperatorTools tools, List<NodeMachine> wiped)
    {
        foreach (var member in tools.Members)
        {
            member.Crash(losesPower: true, TimeSpan.Zero);
            member.Stop();
            member.Conditions.MakePerfect();
        }
        foreach (var member in wiped)
        {
            member.Wipe();
            member.Settings = tools.AsExisting(member);
        }
        tools.Members.ForEach(member => tools.Start(member));
        await tools.ReadyAsync(tools.Members);
        await tools.ProgressAsync();
        await tools.AuditAsync(tools.Members[0]);
    }

    private sealed class Request(MemberChange change) : MemberChangeRequest(change)
    {
        private bool? _isDone;

        public async Task<bool> AwaitAsync(OperatorTools tools)
        {
            await tools.UntilAsync(static () => "no answer", () => _isDone is not null);
            return _isDone == true;
        }

        public override void Done(MemberList list) => _isDone = true;

        public override void Refused(MemberRefusal refusal) => _isDone = false;

        public override void Fail(Failure failure) => _isDone = false;
    }
}
