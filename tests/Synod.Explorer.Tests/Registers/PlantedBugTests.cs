using Synod.Explorer.Registers;
using Synod.Explorer.Stories.Wrong;
using Synod.Paxos;

namespace Synod.Explorer.Tests.Registers;

/// <summary>
/// Tests whether the explorer finds bugs in CASPaxos. In each world one class breaks a rule, and the explorer must find
/// a violation with a shortest trace. <see cref="RegisterWorldTests"/> explores the same worlds with the real classes.
/// </summary>
public class PlantedBugTests
{
    private static readonly Dictionary<string, RegisterWorldOptions> WrongWorlds = new()
    {
        ["P1 ballot reuse after restart"] =
            Node("a crash", (self, configuration) => new BallotReusingNode(self, configuration)),
        ["P2 ballot of a timed-out accept used again"] =
            Node("two changes and a lost answer", (self, all) => new KeepsPreparedBallotNode(self, all)),
        ["phase-1 quorum minus one"] = Node("two proposers", (self, all) => new RegisterNode(
            self, new Configuration(1, all.Voters, QuorumSystem.Flexible(3, phase1Size: 1, phase2Size: 3)))),
        ["phase-2 quorum minus one"] = Node("two proposers", (self, all) => new RegisterNode(
            self, new Configuration(1, all.Voters, QuorumSystem.Flexible(3, phase1Size: 3, phase2Size: 1)))),
        ["an accept erases the promise"] = Acceptor("two proposers", self => new ErasesPromiseAcceptor(self)),
        ["an accept does not prepare the next ballot"] =
            Acceptor("one round trip", self => new ErasesNextPromiseAcceptor(self)),
        ["an acceptor ignores the condition"] =
            Acceptor("conditional accepts", self => new IgnoresConditionAcceptor(self)),
        ["a read without proof"] =
            RegisterWorlds.All["a read"] with { MakeReader = configuration => new TrustingReader(configuration) },
        ["removal without a floor"] =
            Acceptor("a deleted register, a read, late messages", self => new NoFloorAcceptor(self)),
        ["a floor below the promise"] =
            Acceptor("a deleted register and two later changes", self => new LowFloorAcceptor(self)),
        ["removal before all acceptors hold the tombstone"] = Collector((all, nodes) => new HastyCollector(all, nodes)),
        ["removal while a change is unfinished"] = Collector((all, nodes) => new ImpatientCollector(all, nodes)),
    };

    [Theory]
    [Trait("Category", "Long")]
    [InlineData("an accept does not prepare the next ballot", 19)]
    [InlineData("a floor below the promise", 23)]
    public void A_slow_world_loses_a_change_or_makes_it_twice_after(string bug, int steps) =>
        A_chosen_change_is_lost_or_made_twice_after(bug, steps);

    [Checklist("17", "40", "41")]
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("phase-1 quorum minus one", 10)]
    [InlineData("an accept erases the promise", 14)]
    [InlineData("an acceptor ignores the condition", 10)]
    [InlineData("removal before all acceptors hold the tombstone", 15)]
    [InlineData("removal while a change is unfinished", 14)]
    public void A_chosen_change_is_lost_or_made_twice_after(string bug, int steps) =>
        AssertFound(bug, RegisterProperties.OneChain, steps);

    [Checklist("35", "41")]
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("a read without proof", 9)]
    [InlineData("removal without a floor", 13)]
    public void A_read_returns_a_wrong_value_after(string bug, int steps) =>
        AssertFound(bug, RegisterProperties.ReadsAreCurrent, steps);

    [Checklist("P2", "40")]
    [Fact]
    public void A_ballot_gets_two_values_if_it_is_kept_after_an_accept_that_timed_out() =>
        AssertFound("P2 ballot of a timed-out accept used again", RegisterProperties.OneValuePerBallot, 6);

    [Fact]
    public void A_change_is_confirmed_too_early_with_a_phase_2_quorum_minus_one() =>
        AssertFound("phase-2 quorum minus one", RegisterProperties.OnlyChosenIsConfirmed, 9);

    [Checklist("P1", "2")]
    [Fact]
    [Trait("Category", "Slow")]
    public void A_ballot_gets_two_values_if_it_is_reused_after_a_restart()
    {
        // A check of the real proposer also fails, after fewer steps. So the search must go on.
        var result = Exploration.Explore(
            new RegisterWorld(WrongWorlds["P1 ballot reuse after restart"]),
            new ExplorationLimits { StopAtFirstViolation = false }, RegisterProperties.OneValuePerBallot);
        var found = result[RegisterProperties.OneValuePerBallot.Name];
        Assert.Equal(PropertyVerdict.Violated, found.Verdict);
        Assert.Equal(7, found.Trace!.Steps.Count);
        Assert.Equal(PropertyVerdict.Violated, result[Property.NoCheckFails].Verdict);
    }

    private static RegisterWorldOptions Node(string world, Func<NodeId, Configuration, RegisterNode> make) =>
        RegisterWorlds.All[world] with { MakeProposer = make };

    private static RegisterWorldOptions Acceptor(string world, Func<NodeId, RegisterAcceptor> make) =>
        RegisterWorlds.All[world] with { MakeAcceptor = make };

    private static RegisterWorldOptions Collector(
        Func<Configuration, IReadOnlyList<NodeId>, RegisterCollector> make) =>
        RegisterWorlds.All["a deleted register"] with { MakeCollector = make };

    private static void AssertFound(string bug, Property<RegisterWorld> property, int steps) =>
        WorldAssert.IsViolated(new RegisterWorld(WrongWorlds[bug]), property, steps);
}
