using Synod.Explorer.Multi;
using Synod.Explorer.Stories.Wrong;
using Synod.Paxos;

namespace Synod.Explorer.Tests.Multi;

/// <summary>Every order of events around one change of members and one crash.</summary>
[Trait("Category", "Slow")]
public class ChangeWorldTests
{
    private static readonly NodeId One = new(1), Two = new(2), Three = new(3);

    private static readonly Dictionary<string, ChangeWorldOptions> Worlds = new()
    {
        ["a learner is promoted"] = Change("1 2 (3)", "1 2 3") with { NextLeader = Three, Proposer = Three },
        ["a voter becomes a learner"] = Change("1 2 3", "1 2 (3)") with { NextLeader = One, Proposer = One },
        ["a voter is removed"] = Change("1 2 3", "1 2") with { NextLeader = One, SyncIsAStep = true },
        ["a removed voter campaigns"] = Change("1 2 3", "1 2") with { Rival = Three, NextLeader = One },
        ["three voters become one"] = Change("1 2 3", "2") with { Rival = Two },
        ["a disk is replaced"] = Change("1 2 3", "1 2 (3')") with { NextLeader = One },
        ["all voters are replaced"] = Change("1 2", "3'") with { Rival = Two, Proposer = Two },
        ["a second voter, late syncs"] = Change("1 (2)", "1 2") with { NextLeader = Two, SyncIsAStep = true },
        ["the leader leaves, late syncs"] = Change("1 2", "2") with { Rival = Two, SyncIsAStep = true },
    };

    private static readonly Dictionary<string, Func<NodeId, Configuration, ReplicaRole>> Bugs = new()
    {
        ["takes effect one slot early"] = (self, first) => new OneSlotEarlyReplica(self, first),
        ["old quorum forgotten"] = (self, first) => new ForgetsOldQuorumReplica(self, first),
        ["learner counted"] = (self, first) => new CountsLearnersReplica(self, first),
        ["removed node votes"] = (self, first) => new KeepsRemovedVoterReplica(self, first),
        ["incarnation unchecked"] = (self, first) => new IgnoresIncarnationReplica(self, first),
    };

    [Theory]
    [Trait("Category", "Long")]
    [InlineData("a removed voter campaigns", 135_680, 26)]
    [InlineData("three voters become one", 74_828, 20)]
    [InlineData("a learner is promoted", 52_270, 25)]
    public void One_log_is_kept_in_the_slow_world(string world, int states, int depth) =>
        One_change_and_one_crash_keep_one_log_in_every_order(world, states, depth);

    [Checklist("36", "37")]
    [Theory]
    [InlineData("a voter becomes a learner", 13_962, 21)]
    [InlineData("a voter is removed", 4_172, 23)]
    [InlineData("a disk is replaced", 1_751, 17)]
    [InlineData("all voters are replaced", 6_334, 17)]
    [InlineData("a second voter, late syncs", 4_566, 20)]
    [InlineData("the leader leaves, late syncs", 5_649, 21)]
    public void One_change_and_one_crash_keep_one_log_in_every_order(string world, int states, int depth)
    {
        List<Property<ChangeWorld>> properties =
            [ChangeProperties.Agreement, ChangeProperties.OnlyChosenIsLearned, ChangeProperties.NewMembersChoose];
        if (Worlds[world].Rival != NodeId.None)
        {
            properties.Add(ChangeProperties.SomeDecreeIsVoid);
        }
        WorldAssert.IsClean(new ChangeWorld(Worlds[world]), properties, states, depth);
    }

    [Checklist("36", "37")]
    [Theory]
    [InlineData("takes effect one slot early", "a learner is promoted", 3)]
    [InlineData("learner counted", "a voter becomes a learner", 9)]
    [InlineData("removed node votes", "a voter is removed", 15)]
    [InlineData("incarnation unchecked", "a disk is replaced", 3)]
    public void A_wrong_vote_during_a_change_is_found(string bug, string world, int steps) =>
        WorldAssert.IsViolated(Planted(bug, world), ChangeProperties.OnlyChosenIsLearned, steps);

    [Checklist("36")]
    [Fact]
    public void Two_decrees_are_chosen_if_phase_1_forgets_the_old_quorum() => WorldAssert.IsViolated(
        Planted("old quorum forgotten", "three voters become one"), ChangeProperties.Agreement, 4);

    private static ChangeWorld Planted(string bug, string world) => new(Worlds[world] with { MakeReplica = Bugs[bug] });

    private static ChangeWorldOptions Change(string before, string after) => new(Parse(1, before), Parse(2, after));

    /// <summary>A learner is in parentheses, and an apostrophe marks the second incarnation.</summary>
    private static Configuration Parse(ulong number, string text)
    {
        var members = Array.ConvertAll(text.Split(' '), static member => new ConfigurationMember(
            new NodeId((uint)(member.First(char.IsAsciiDigit) - '0')),
            member.Contains('\'', StringComparison.Ordinal) ? 2u : 1u, IsVoter: member[0] != '('));
        return new Configuration(number, members, QuorumSystem.Majority(members.Count(m => m.IsVoter)), default);
    }
}
