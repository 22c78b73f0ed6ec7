using Synod.Explorer.Commit;
using Synod.Paxos;

namespace Synod.Explorer.Tests.Commit;

/// <summary>
/// Pinned numbers of unique states of small worlds, and worlds in which a role breaks a rule. A changed number means
/// that a role behaves differently. Find the reason before you pin the new number.
/// </summary>
public class CommitWorldTests
{
    private static readonly CommitWorldOptions OneRecovery = new();

    private static readonly CommitWorldOptions LateWrites = new()
    {
        Participants = 1,
        MayVoteAborted = false,
        AcceptorCrashesMax = 1,
        AcceptorSyncIsAStep = true,
    };

    private static readonly Dictionary<string, CommitWorldOptions> Canonical = new()
    {
        ["two participants, a recovery"] = OneRecovery,
        ["two participants, one crashes, a recovery"] = OneRecovery with { ParticipantCrashesMax = 1 },
        ["a participant, a recovery that crashes"] = OneRecovery with { Participants = 1, RecoveryCrashesMax = 1 },
        ["two prepared participants, rival recoveries"] =
            OneRecovery with { Recoveries = 2, MayVoteAborted = false },
        ["two participants, a recovery, finished transactions are discarded"] =
            OneRecovery with { AcceptorsLearnOutcome = true },
        ["two participants, a recovery, an acceptor crashes"] = OneRecovery with { AcceptorCrashesMax = 1 },
        ["the same, finished transactions are discarded"] =
            OneRecovery with { AcceptorCrashesMax = 1, AcceptorsLearnOutcome = true },
        ["a participant, a recovery, acceptors with late writes, one crashes"] = LateWrites,
        ["the same, and the participant crashes"] = LateWrites with { ParticipantCrashesMax = 1 },
        ["three participants of which two are needed"] =
            OneRecovery with { Participants = 3, PreparedNeeded = 2, Recoveries = 0 },
    };

    private static readonly Dictionary<string, CommitWorldOptions> Wrong = new()
    {
        ["proposes Prepared for another"] = OneRecovery with
        {
            MakeRecovery = (self, configuration, transaction) =>
                new ProposesPreparedRecovery(self, configuration, transaction),
        },
        ["aborts without the results of phase 1"] = OneRecovery with
        {
            MakeRecovery = (self, configuration, transaction) =>
                new SkipsPhase1Recovery(self, configuration, transaction),
        },
        ["phase 1 of one acceptor"] = OneRecovery with
        {
            MakeRecovery = (self, configuration, transaction) => new RealRecovery(
                self, new Configuration(1, configuration.Voters, QuorumSystem.Flexible(3, 1, 3)), transaction),
        },
        ["forgets its vote"] = OneRecovery with
        {
            ParticipantCrashesMax = 1,
            Recoveries = 0,
            MakeParticipant = (self, transaction) => new ForgetsVoteParticipant(self, transaction),
        },
        ["forgets that the transaction is finished"] = OneRecovery with
        {
            AcceptorsLearnOutcome = true,
            MakeAcceptor = self => new ForgetsFinishedAcceptor(self),
        },
        ["an acceptor loses its disk"] = OneRecovery with
        {
            AcceptorCrashesMax = 1,
            MakeAcceptor = self => new WipedCommitAcceptor(self),
        },
        ["an acceptor loses its marks of finished transactions"] = OneRecovery with
        {
            AcceptorCrashesMax = 1,
            AcceptorsLearnOutcome = true,
            MakeAcceptor = self => new ForgetsMarksAcceptor(self),
        },
        ["an acceptor answers before the write"] = LateWrites with
        {
            MakeAcceptor = self => new UnsyncedCommitAcceptor(self),
        },
    };

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("two participants, a recovery", 12_572, 22)]
    [InlineData("two participants, a recovery, an acceptor crashes", 25_144, 23)]
    [InlineData("a participant, a recovery, acceptors with late writes, one crashes", 19_261, 30)]
    [InlineData("three participants of which two are needed", 1_923, 15)]
    public void All_properties_hold_in_every_state_of(string world, int states, int depth)
    {
        var options = Canonical[world];
        var properties = CommitProperties.All.Where(
            property => options.Recoveries > 0 || property != CommitProperties.RecoveryCommits);
        WorldAssert.IsClean(new CommitWorld(options), properties, states, depth);
    }

    [Theory]
    [Trait("Category", "Long")]
    [InlineData("two participants, one crashes, a recovery", 72_536, 24)]
    [InlineData("a participant, a recovery that crashes", 73_589, 30)]
    [InlineData("two participants, a recovery, finished transactions are discarded", 77_334, 25)]
    [InlineData("the same, and the participant crashes", 74_326, 32)]
    [InlineData("two prepared participants, rival recoveries", 569_448, 34)]
    [InlineData("the same, finished transactions are discarded", 154_668, 26)]
    public void All_properties_hold_in_the_slow_world(string world, int states, int depth) =>
        All_properties_hold_in_every_state_of(world, states, depth);

    [Theory]
    [Trait("Category", "Long")]
    [InlineData("an acceptor loses its disk", 15)]
    [InlineData("forgets that the transaction is finished", 15)]
    [InlineData("an acceptor loses its marks of finished transactions", 16)]
    public void Both_outcomes_are_reached_in_a_slow_world_if_a_role(string bug, int steps) =>
        Both_outcomes_are_reached_if_a_role(bug, steps);

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("aborts without the results of phase 1", 15)]
    [InlineData("phase 1 of one acceptor", 12)]
    [InlineData("an acceptor answers before the write", 12)]
    public void Both_outcomes_are_reached_if_a_role(string bug, int steps) =>
        AssertFound(bug, CommitProperties.NeverBoth, steps);

    [Fact]
    public void A_recovery_that_proposes_Prepared_for_another_participant_commits_without_its_vote() =>
        AssertFound("proposes Prepared for another", CommitProperties.CommitOnlyIfPrepared, 7);

    [Fact]
    public void The_acceptors_check_stops_a_participant_that_forgets_its_vote()
    {
        var result = Exploration.Explore(new CommitWorld(Wrong["forgets its vote"]), new ExplorationLimits());
        Assert.Equal(PropertyVerdict.Violated, result[Property.NoCheckFails].Verdict);
        Assert.Equal(7, WorldAssert.StepsToViolation(result));
    }

    private static void AssertFound(string bug, Property<CommitWorld> property, int steps) =>
        WorldAssert.IsViolated(new CommitWorld(Wrong[bug]), property, steps);
}
