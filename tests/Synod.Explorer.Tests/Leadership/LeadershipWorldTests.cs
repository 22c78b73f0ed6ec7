using Synod.Explorer.Leadership;
using Synod.Paxos;

namespace Synod.Explorer.Tests.Leadership;

/// <summary>
/// Pinned numbers of unique states of small worlds, and worlds in which a member breaks a rule. A changed number means
/// that a role behaves differently. Find the reason before you pin the new number.
/// </summary>
public class LeadershipWorldTests
{
    private static readonly LeadershipWorldOptions Functional = new() { Configuration = Configuration.OfMajority(2) };

    private static readonly LeadershipWorldOptions External =
        Functional with { MakeMember = (self, configuration) => new ExternalMember(self, configuration) };

    private static readonly Configuration WriteAllOfTwo =
        new(1, [new NodeId(1), new NodeId(2)], QuorumSystem.Flexible(2, phase1Size: 1, phase2Size: 2));

    private static readonly Dictionary<string, LeadershipWorldOptions> Canonical = new()
    {
        ["heartbeats"] = Functional,
        ["heartbeats, a crash"] = Functional with { CrashesMax = 1, Nacks = false },
        ["heartbeats, phase 1 of one"] = Functional with { Configuration = WriteAllOfTwo },
        ["an external detector"] = External,
        ["an external detector, a crash"] = External with { CrashesMax = 1, Nacks = false },
        ["an external detector, phase 1 of one"] = External with { Configuration = WriteAllOfTwo },
    };

    private static readonly Dictionary<string, LeadershipWorldOptions> Wrong = new()
    {
        ["leads without phase 1"] = Functional with
        {
            Configuration = Configuration.OfMajority(3),
            MakeMember = (self, configuration) => new SkipsPhase1Member(self, configuration),
        },
        ["continues the old leader's ballot"] = External with
        {
            MakeMember = (self, configuration) => new ReusesLeaderBallotMember(self, configuration),
        },
        ["counts one promise for all acceptors"] = External with
        {
            Configuration = Configuration.OfMajority(3),
            Nacks = false,
            MakeMember = (self, configuration) => new CountsOnePromiseMember(self, configuration),
        },
    };

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("heartbeats", 18_423, 22)]
    [InlineData("heartbeats, a crash", 12_960, 21)]
    [InlineData("an external detector", 11_045, 22)]
    [InlineData("an external detector, a crash", 7_647, 21)]
    public void All_properties_hold_in_every_state_of(string world, int states, int depth) =>
        WorldAssert.IsClean(new LeadershipWorld(Canonical[world]), LeadershipProperties.All, states, depth);

    [Theory]
    [Trait("Category", "Long")]
    [InlineData("an external detector, phase 1 of one", 71_037, 20)]
    [InlineData("heartbeats, phase 1 of one", 115_123, 20)]
    public void All_properties_hold_in_the_slow_world(string world, int states, int depth) =>
        All_properties_hold_in_every_state_of(world, states, depth);

    [Fact]
    [Trait("Category", "Slow")]
    public void A_naive_search_without_hashes_finds_the_same_number_of_states()
    {
        var result = Exploration.Explore(new LeadershipWorld(Functional), new ExplorationLimits());
        var found = NaiveSearch.Explore(new LeadershipWorld(Functional));
        Assert.Equal((result.UniqueStates, result.Transitions), (found.States.Count, found.Transitions));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_change_of_leader_takes_eleven_steps_and_is_drawn_as_a_space_time_diagram()
    {
        var result = Exploration.Explore(
            new LeadershipWorld(External), new ExplorationLimits(), LeadershipProperties.LeadershipPasses);
        var expected = """
                 m1    m2
              1. *     |     its timer fires
              2. |     *     its timer fires
              3. >     |     Prepare 1.m1
              4. o----->     Prepare 1.m1
              5. <-----o     Prepare 1.m2
              6. |     >     Prepare 1.m2
              7. >     |     Promise 1.m1, accepted nothing
              8. <-----o     Promise 1.m1, accepted nothing
              9. o----->     Promise 1.m2, accepted nothing
             10. |     >     Promise 1.m2, accepted nothing
             11. <-----o     Heartbeat 1.m2
                 => m2 leads, m1 knows

            """.ReplaceLineEndings("\n");
        Assert.Equal(expected, SpaceTimeDiagram.Draw(
            result[LeadershipProperties.LeadershipPasses.Name].Trace!, "m2 leads, m1 knows"));
    }

    [Fact]
    public void A_leader_without_phase_1_is_found_at_its_first_heartbeat() =>
        AssertFound("leads without phase 1", LeadershipProperties.LeadersAreElected, 1);

    [Fact]
    public void A_ballot_gets_two_values_if_a_follower_continues_it() =>
        AssertFound("continues the old leader's ballot", LeadershipProperties.OneValuePerBallot, 7);

    [Fact]
    public void A_member_with_one_promise_is_not_elected() =>
        AssertFound("counts one promise for all acceptors", LeadershipProperties.LeadersAreElected, 3);

    [Fact]
    [Trait("Category", "Slow")]
    public void Two_values_are_chosen_if_one_promise_counts_for_all_acceptors() =>
        AssertFound("counts one promise for all acceptors", LeadershipProperties.Agreement, 10);

    private static void AssertFound(string bug, Property<LeadershipWorld> property, int steps) =>
        WorldAssert.IsViolated(new LeadershipWorld(Wrong[bug]), property, steps);
}
