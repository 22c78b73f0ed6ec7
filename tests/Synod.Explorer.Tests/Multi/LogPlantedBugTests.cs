using Synod.Explorer.Multi;
using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Explorer.Tests.Multi;

/// <summary>
/// Tests whether the explorer finds bugs in the log. In each world the replica breaks a rule, and the explorer must
/// find a violation with a shortest trace. The real replica has no violation within the same number of steps.
/// </summary>
public class LogPlantedBugTests
{
    private static readonly Configuration TwoNodes =
        new(1, [new NodeId(1), new NodeId(2)], QuorumSystem.Flexible(2, phase1Size: 1, phase2Size: 2));
    private static readonly Dictionary<string, LogWorldOptions> RightWorlds = new()
    {
        ["three nodes"] = new(),
        ["three nodes, a crash"] = new() { CrashesMax = 1 },
        ["two nodes, late syncs, a crash"] = new() { Configuration = TwoNodes, SyncIsAStep = true, CrashesMax = 1 },
        ["two nodes, a second life"] = new()
        {
            Configuration = TwoNodes,
            SyncIsAStep = true,
            CrashesMax = 1,
            Campaigns = [0, 2],
            Commands = [0, 2],
            ChosenArrives = false,
        },
    };
    private static readonly Dictionary<string, LogWorldOptions> WrongWorlds = new()
    {
        ["P1 ballot reuse after restart"] =
            Wrong("two nodes, a second life", (self, c, options) => new BallotReusingReplica(self, c, options)),
        ["P3 nothing waits for the disk"] =
            Wrong("two nodes, late syncs, a crash", (self, c, options) => new UnsyncedReplica(self, c, options)),
        ["ignores accepted decrees"] =
            Wrong("three nodes", (self, c, options) => new IgnoresAcceptedReplica(self, c, options)),
        ["loses its disk"] = Wrong("three nodes, a crash", (self, c, options) => new WipedReplica(self, c, options)),
        ["loses its accepted decrees"] =
            Wrong("three nodes, a crash", (self, c, options) => new PromisesOnlyReplica(self, c, options)),
        ["phase-1 quorum minus one"] = Wrong("three nodes", (self, c, options) => new ReplicaRole(
            self, new Configuration(1, c.Voters, QuorumSystem.Flexible(3, 1, 3)), options)),
        ["phase-2 quorum minus one"] = Wrong("three nodes", (self, c, options) => new ReplicaRole(
            self, new Configuration(1, c.Voters, QuorumSystem.Flexible(3, 3, 1)), options)),
    };

    private static LogWorldOptions Wrong(string world, Func<NodeId, Configuration, ReplicaOptions, ReplicaRole> make) =>
        RightWorlds[world] with { MakeReplica = make };

    [Checklist("17")]
    [Theory]
    [InlineData("ignores accepted decrees", 6)]
    [InlineData("phase-1 quorum minus one", 4)]
    [InlineData("loses its accepted decrees", 7)]
    public void Two_decrees_are_chosen_in_a_slot_after(string bug, int steps) =>
        AssertFound(bug, LogProperties.Agreement, steps);

    [Checklist("P1")]
    [Fact]
    public void A_ballot_gets_two_decrees_if_it_is_reused_after_a_restart() =>
        AssertFound("P1 ballot reuse after restart", LogProperties.OneDecreePerBallotAndSlot, 7);

    [Checklist("P3")]
    [Fact]
    public void An_answer_is_sent_before_its_write_if_nothing_waits_for_the_disk() =>
        AssertFound("P3 nothing waits for the disk", LogProperties.AnswersAreDurable, 2);

    [Theory]
    [InlineData("P3 nothing waits for the disk", 4)]
    [InlineData("phase-2 quorum minus one", 1)]
    public void A_decree_is_learned_before_it_is_chosen_after(string bug, int steps) =>
        AssertFound(bug, LogProperties.OnlyChosenIsLearned, steps);

    [Checklist("8")]
    [Fact]
    public void A_promise_is_lowered_if_a_replica_loses_its_disk() =>
        AssertFound("loses its disk", LogProperties.PromiseIsNeverLowered, 1);

    public static TheoryData<string> Worlds => [.. RightWorlds.Keys];

    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(Worlds))]
    public void The_real_replica_has_no_violation_in_the_world(string name)
    {
        var limits = new ExplorationLimits { DepthMax = 8 };
        var result = Exploration.Explore(new LogWorld(RightWorlds[name]), limits, LogProperties.All);
        Assert.DoesNotContain(result.Properties, property => property.Verdict == PropertyVerdict.Violated);
    }

    private static void AssertFound(string bug, Property<LogWorld> property, int steps) =>
        WorldAssert.IsViolated(new LogWorld(WrongWorlds[bug]), property, steps);
}
