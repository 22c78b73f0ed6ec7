using Synod.Explorer.Practical;
using Synod.Paxos;

namespace Synod.Explorer.Tests.Practical;

/// <summary>
/// Pinned numbers of unique states of small worlds. A changed number means that a role, the outbox, the network or the
/// hashing behaves differently. Find the reason before you pin the new number.
/// </summary>
public class PracticalWorldTests
{
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("two members, refusals, late writes, one learns", 52_759, 35)]
    [InlineData("three members, a crash", 29_029, 16)]
    public void All_properties_hold_in_every_state_of(string world, int states, int depth)
    {
        var options = CanonicalWorlds.ByName[world];
        WorldAssert.IsClean(new PracticalWorld(options), CanonicalWorlds.PropertiesFor(options), states, depth);
    }

    [Theory]
    [Trait("Category", "Long")]
    [InlineData("three members, two proposers", 93_549, 24)]
    [InlineData("two members, refusals, a crash between write and reply", 89_968, 33)]
    [InlineData("three members, refusals", 86_825, 22)]
    [InlineData("two members, refusals, a crash", 147_338, 20)]
    [InlineData("two members, a crash between write and reply", 161_699, 26)]
    [InlineData("one proposer, two ballots, a crash between write and reply", 194_879, 27)]
    [InlineData("three members, a crash between write and reply", 284_516, 29)]
    public void All_properties_hold_in_the_slow_world(string world, int states, int depth) =>
        All_properties_hold_in_every_state_of(world, states, depth);

    [Fact]
    public void A_naive_search_without_hashes_finds_the_same_number_of_states()
    {
        var options = new PracticalWorldOptions
        {
            Configuration = Configuration.OfMajority(1),
            Proposers = 1,
            BallotsPerProposer = 2,
            CrashesMax = 1,
        };
        var result = Exploration.Explore(new PracticalWorld(options), new ExplorationLimits());
        var found = NaiveSearch.Explore(new PracticalWorld(options));
        Assert.Equal((result.UniqueStates, result.Transitions), (found.States.Count, found.Transitions));
        Assert.True(result.UniqueStates > 100);
    }
}
