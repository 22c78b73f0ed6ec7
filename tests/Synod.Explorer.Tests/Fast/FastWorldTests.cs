using Synod.Explorer.Fast;
using Synod.Paxos;
using Synod.Paxos.Fast;

namespace Synod.Explorer.Tests.Fast;

/// <summary>Pinned numbers of unique states of small worlds, and a coordinator that breaks a rule.</summary>
[Trait("Category", "Slow")]
public class FastWorldTests
{
    private static readonly Dictionary<string, FastWorldOptions> Canonical = new()
    {
        ["a fast ballot, then a classic one"] = new(),
        ["four acceptors, an open fast ballot, a classic one"] = new() { Acceptors = 4, StartsOpen = true },
        ["a fast ballot alone"] = new() { Acceptors = 4, Ballots = [true] },
    };

    [Theory]
    [InlineData("four acceptors, an open fast ballot, a classic one", 57_130, 20)]
    [InlineData("a fast ballot alone", 10_441, 20)]
    public void All_properties_hold_in_every_state_of(string world, int states, int depth) =>
        WorldAssert.IsClean(new FastWorld(Canonical[world]), FastProperties.All, states, depth);

    [Theory]
    [Trait("Category", "Long")]
    [InlineData("a fast ballot, then a classic one", 223_116, 27)]
    public void All_properties_hold_in_the_slow_world(string world, int states, int depth) =>
        All_properties_hold_in_every_state_of(world, states, depth);

    [Fact]
    public void A_coordinator_that_takes_the_first_reported_value_is_found()
    {
        var wrong = new FastWorldOptions
        {
            Acceptors = 4,
            StartsOpen = true,
            MakeCoordinator = (self, voters, quorums) => new TakesFirstValueCoordinator(self, voters, quorums),
        };
        WorldAssert.IsViolated(new FastWorld(wrong), FastProperties.Agreement, 14);
    }

    /// <summary>
    /// Proposes the first value that a promise reports. This rule is correct only for classic ballots.
    /// </summary>
    private sealed class TakesFirstValueCoordinator(NodeId self, IReadOnlyList<NodeId> voters, FastQuorums quorums)
        : RealFastCoordinator(self, voters, quorums)
    {
        public override FastAccept? Step(in FastPromise promise)
        {
            // The value of the last promise in the quorum, if it has one.
            var value = promise.VotedValue;
            return base.Step(promise) is { } right ? right with { Value = value ?? right.Value } : null;
        }
    }
}
