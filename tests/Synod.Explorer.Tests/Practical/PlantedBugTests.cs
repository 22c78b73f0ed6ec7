using Synod.Explorer.Practical;
using Synod.Paxos;

namespace Synod.Explorer.Tests.Practical;

/// <summary>
/// Tests whether the explorer finds bugs. In each world the member breaks a rule, and the explorer must find a
/// violation with a shortest trace.
/// </summary>
public class PlantedBugTests
{
    private static readonly PracticalWorldOptions Three = CanonicalWorlds.ByName["three members, two proposers"];

    private static readonly PracticalWorldOptions Crash =
        CanonicalWorlds.ByName["two members, refusals, a crash"];

    private static readonly PracticalWorldOptions LateWrites =
        CanonicalWorlds.ByName["two members, a crash between write and reply"];

    private static readonly PracticalWorldOptions TwoBallots =
        CanonicalWorlds.ByName["one proposer, two ballots, a crash between write and reply"];

    private static readonly Dictionary<string, PracticalWorldOptions> WrongWorlds = new()
    {
        ["phase-1 quorum minus one"] = Three with
        {
            MakeMember = (self, configuration) => new PracticalMember(
                self, new Configuration(1, configuration.Voters, QuorumSystem.Flexible(3, 1, 3))),
        },
        ["P1 ballot reuse after restart"] = TwoBallots with
        {
            MakeMember = (self, configuration) => new BallotReusingMember(self, configuration),
        },
        ["Prepare before its mark is on disk"] = TwoBallots with
        {
            MakeMember = (self, configuration) => new UnsyncedPreparer(self, configuration),
        },
        ["P3 reply before the write is durable"] = LateWrites with
        {
            MakeMember = (self, configuration) => new UnsyncedMember(self, configuration),
        },
        ["P3 repeated request answered before the write"] = LateWrites with
        {
            MakeMember = (self, configuration) => new UnsyncedRepeater(self, configuration),
        },
        ["P3 never written"] = Crash with
        {
            MakeMember = (self, configuration) => new UnwrittenMember(self, configuration),
        },
        ["loses its disk"] = Crash with
        {
            MakeMember = (self, configuration) => new WipedMember(self, configuration),
        },
    };

    [Scenario("R10")]
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("phase-1 quorum minus one", 10)]
    [InlineData("P3 reply before the write is durable", 13)]
    [InlineData("P3 never written", 11)]
    [InlineData("loses its disk", 11)]
    public void Two_values_are_chosen_after(string bug, int steps) =>
        AssertFound(bug, PracticalProperties.Agreement, steps);

    [Checklist("P1", "P2")]
    [Theory]
    [InlineData("P1 ballot reuse after restart", 8)]
    [InlineData("Prepare before its mark is on disk", 7)]
    public void A_ballot_gets_two_values_after(string bug, int steps) =>
        AssertFound(bug, PracticalProperties.OneValuePerBallot, steps);

    [Theory]
    [InlineData("P1 ballot reuse after restart", 3)]
    [InlineData("loses its disk", 3)]
    public void A_promise_or_mark_is_lowered_after(string bug, int steps) =>
        AssertFound(bug, PracticalProperties.PromiseIsNeverLowered, steps);

    [Checklist("P3")]
    [Theory]
    [InlineData("Prepare before its mark is on disk", 1)]
    [InlineData("P3 reply before the write is durable", 3)]
    [InlineData("P3 repeated request answered before the write", 7)]
    [InlineData("P3 never written", 2)]
    public void A_message_is_sent_before_its_write_after(string bug, int steps) =>
        AssertFound(bug, PracticalProperties.MessagesAreDurable, steps);

    public static TheoryData<string> Bugs => [.. WrongWorlds.Keys];

    [Theory]
    [MemberData(nameof(Bugs))]
    public void Without_dead_messages_the_bug_is_found_after_as_many_steps(string bug)
    {
        var options = WrongWorlds[bug];
        var whole = Exploration.Explore(new PracticalWorld(options), new ExplorationLimits(), PracticalProperties.All);
        var reduced = Exploration.Explore(
            new PracticalWorld(options with { DropsDeadMessages = true }),
            new ExplorationLimits(), PracticalProperties.All);
        // An outbox with all waiting answers hides this bug for two more steps.
        var sooner = bug == "P3 repeated request answered before the write" ? 2 : 0;
        Assert.Equal(WorldAssert.StepsToViolation(whole), WorldAssert.StepsToViolation(reduced) + sooner);
    }

    private static void AssertFound(string bug, Property<PracticalWorld> property, int steps) =>
        WorldAssert.IsViolated(new PracticalWorld(WrongWorlds[bug]), property, steps);
}
