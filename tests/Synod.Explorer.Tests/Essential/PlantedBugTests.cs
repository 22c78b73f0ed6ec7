using Synod.Explorer.Essential;
using Synod.Paxos;

namespace Synod.Explorer.Tests.Essential;

/// <summary>
/// Tests whether the explorer finds bugs. In each world one role breaks a rule, and the explorer must find a violation
/// with a shortest trace. With the real roles the same worlds have no violation.
/// </summary>
public class PlantedBugTests
{
    private static readonly Configuration TwoAcceptors =
        new(1, [new NodeId(1), new NodeId(2)], QuorumSystem.Flexible(2, phase1Size: 1, phase2Size: 2));

    private static readonly PaxosWorldOptions Duel = new();
    private static readonly PaxosWorldOptions AcceptorCrash = new() { AcceptorCrashesMax = 1 };
    private static readonly PaxosWorldOptions ProposerCrash =
        new() { Proposers = 1, BallotsPerProposer = 2, ProposerCrashesMax = 1 };
    private static readonly PaxosWorldOptions TwoBallots = new() { Proposers = 1, BallotsPerProposer = 2 };
    private static readonly PaxosWorldOptions ProposerCrashLateSync = ProposerCrash with { SyncIsAStep = true };
    private static readonly PaxosWorldOptions TwoLateSync =
        new() { Configuration = TwoAcceptors, AcceptorCrashesMax = 1, SyncIsAStep = true };
    private static readonly PaxosWorldOptions ThreeProposers =
        new() { Configuration = TwoAcceptors, Proposers = 3, AcceptorCrashesMax = 1 };
    private static readonly PaxosWorldOptions Learning = new() { Configuration = TwoAcceptors, Learners = 1 };

    private static readonly Dictionary<string, PaxosWorldOptions> RightWorlds = new()
    {
        ["duel"] = Duel,
        ["acceptor crash"] = AcceptorCrash,
        ["proposer crash"] = ProposerCrash,
        ["proposer crash, late sync"] = ProposerCrashLateSync,
        ["two acceptors, late sync"] = TwoLateSync,
        ["two ballots"] = TwoBallots,
        ["three proposers"] = ThreeProposers,
        ["learning"] = Learning,
    };

    private static readonly Dictionary<string, PaxosWorldOptions> WrongWorlds = new()
    {
        ["P1 ballot reuse after restart"] = ProposerCrash with
        {
            MakeProposer = (self, configuration) => new BallotReusingProposer(self, configuration),
        },
        ["P1 without any check"] = ProposerCrash with
        {
            MakeProposer = (self, configuration) => new UncheckedProposer(self, configuration, keepsMark: false),
            MakeAcceptor = self => new OverwritingAcceptor(self),
        },
        ["P2 ballot of a timed-out accept used again"] = TwoBallots with
        {
            MakeProposer = (self, configuration) => new UncheckedProposer(
                self, configuration, keepsMark: true, keepsBallot: true),
        },
        ["P2 without any check"] = TwoBallots with
        {
            MakeProposer = (self, configuration) => new UncheckedProposer(
                self, configuration, keepsMark: true, keepsBallot: true),
            MakeAcceptor = self => new OverwritingAcceptor(self),
        },
        ["continues a ballot of an earlier life"] = ProposerCrash with
        {
            MakeProposer = (self, configuration) => new ResumingProposer(self, configuration),
        },
        ["Prepare before its mark is on disk"] = ProposerCrashLateSync with
        {
            MakeProposer = (self, configuration) => new UnsyncedProposer(self, configuration),
        },
        ["ignores accepted values"] = Duel with
        {
            MakeProposer = (self, configuration) => new IgnoresAcceptedProposer(self, configuration),
        },
        ["counts answers, not acceptors"] = Duel with
        {
            MakeProposer = (self, configuration) => new CountingProposer(self, configuration),
        },
        ["phase-1 quorum minus one"] = Duel with
        {
            MakeProposer = (self, configuration) => new EssentialProposer(
                self, new Configuration(1, configuration.Voters, QuorumSystem.Flexible(3, 1, 3))),
        },
        ["learner's quorum minus one"] = Learning with
        {
            MakeLearner = configuration => new(
                new Configuration(1, configuration.Voters, QuorumSystem.Flexible(2, 2, 1))),
        },
        ["P3 never synced"] = AcceptorCrash with { MakeAcceptor = self => new UnsyncedAcceptor(self) },
        ["P3 repeated request answered before the write"] = TwoLateSync with
        {
            MakeAcceptor = self => new UnsyncedRepeatAcceptor(self),
        },
        ["P3 answer newer than the written state"] = TwoLateSync with
        {
            MakeAcceptor = self => new NewerThanWrittenAcceptor(self),
        },
        ["P4 promise regression"] = ThreeProposers with
        {
            MakeProposer = (self, configuration) => new UncheckedProposer(self, configuration, keepsMark: true),
            MakeAcceptor = self => new PromiseRegressingAcceptor(self),
        },
        ["loses its disk"] = AcceptorCrash with { MakeAcceptor = self => new WipedAcceptor(self) },
        ["accepts a lower ballot"] = Duel with { MakeAcceptor = self => new AcceptsLowerBallotAcceptor(self) },
    };

    public static TheoryData<string> Worlds =>
        [.. RightWorlds.Keys.Where(name => RightWorlds[name] != ProposerCrashLateSync)];

    [Fact]
    [Trait("Category", "Long")]
    public void One_value_is_chosen_in_the_slow_world_of_a_proposer_with_late_syncs()
    {
        The_real_roles_have_no_violation_in_the_world("proposer crash, late sync");
        The_checks_of_the_real_roles_prevent_a_second_chosen_value("Prepare before its mark is on disk");
    }

    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(Worlds))]
    public void The_real_roles_have_no_violation_in_the_world(string name)
    {
        var options = RightWorlds[name];
        // A single proposer can adopt no value of another one.
        var properties = PaxosProperties.All.Where(
            property => options.Proposers > 1 || property != PaxosProperties.SomeProposerAdopts);
        var result = Exploration.Explore(new PaxosWorld(options), new ExplorationLimits(), [.. properties]);
        Assert.True(result.IsClean, result.ToString());
    }

    [Scenario("R10")]
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("P1 without any check", 13)]
    [InlineData("P2 without any check", 11)]
    [InlineData("ignores accepted values", 14)]
    [InlineData("counts answers, not acceptors", 12)]
    [InlineData("phase-1 quorum minus one", 10)]
    [InlineData("P3 never synced", 15)]
    [InlineData("P3 repeated request answered before the write", 19)]
    [InlineData("P3 answer newer than the written state", 16)]
    [InlineData("P4 promise regression", 15)]
    [InlineData("loses its disk", 15)]
    [InlineData("accepts a lower ballot", 14)]
    public void Two_values_are_chosen_after(string bug, int steps) =>
        AssertFound(bug, PaxosProperties.Agreement, steps);

    [Checklist("P1", "P2")]
    [Theory]
    [InlineData("P1 ballot reuse after restart", 9)]
    [InlineData("P2 ballot of a timed-out accept used again", 7)]
    [InlineData("continues a ballot of an earlier life", 8)]
    [InlineData("Prepare before its mark is on disk", 11)]
    public void A_ballot_gets_two_values_after(string bug, int steps) =>
        AssertFound(bug, PaxosProperties.OneValuePerBallot, steps);

    [Checklist("P3")]
    [Theory]
    [InlineData("P3 never synced", 2)]
    [InlineData("P3 repeated request answered before the write", 4)]
    [InlineData("P3 answer newer than the written state", 6)]
    [InlineData("P4 promise regression", 4)]
    public void A_message_is_sent_before_its_write_after(string bug, int steps) =>
        AssertFound(bug, PaxosProperties.MessagesAreDurable, steps);

    [Theory]
    [InlineData("loses its disk", 9)]
    [InlineData("accepts a lower ballot", 8)]
    public void A_promise_is_lowered_after(string bug, int steps) =>
        AssertFound(bug, PaxosProperties.PromiseIsNeverLowered, steps);

    [Scenario("R10")]
    [Fact]
    public void A_learner_with_a_quorum_minus_one_learns_a_value_that_is_not_chosen() =>
        AssertFound("learner's quorum minus one", PaxosProperties.OnlyChosenIsLearned, 5);

    [Fact]
    [Trait("Category", "Long")]
    public void The_checks_of_the_real_roles_stop_a_ballot_of_an_earlier_life() =>
        The_checks_of_the_real_roles_prevent_a_second_chosen_value("continues a ballot of an earlier life");

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("P1 ballot reuse after restart")]
    [InlineData("P2 ballot of a timed-out accept used again")]
    public void The_checks_of_the_real_roles_prevent_a_second_chosen_value(string bug)
    {
        var result = Exploration.Explore(
            new PaxosWorld(WrongWorlds[bug]), new ExplorationLimits { StopAtFirstViolation = false },
            PaxosProperties.Agreement);
        Assert.Equal(ExplorationEnd.Complete, result.End);
        Assert.Equal(PropertyVerdict.Holds, result[PaxosProperties.Agreement.Name].Verdict);
        Assert.Equal(PropertyVerdict.Violated, result[Property.NoCheckFails].Verdict);
    }

    public static TheoryData<string> Bugs => [.. WrongWorlds.Keys.Where(name => WrongWorlds[name].Learners == 0)];

    [Theory]
    [MemberData(nameof(Bugs))]
    public void Without_dead_messages_the_bug_is_found_after_as_many_steps(string bug)
    {
        var options = WrongWorlds[bug];
        var whole = Exploration.Explore(new PaxosWorld(options), new ExplorationLimits(), PaxosProperties.All);
        var reduced = Exploration.Explore(
            new PaxosWorld(options with { DropsDeadMessages = true }), new ExplorationLimits(), PaxosProperties.All);
        Assert.Equal(WorldAssert.StepsToViolation(whole), WorldAssert.StepsToViolation(reduced));
    }

    private static void AssertFound(string bug, Property<PaxosWorld> property, int steps) =>
        WorldAssert.IsViolated(new PaxosWorld(WrongWorlds[bug]), property, steps);
}
