using Synod.Explorer.Horizons;

namespace Synod.Explorer.Tests.Registers;

public sealed class HorizonWorldTests
{
    [Fact]
    [Trait("Category", "Slow")]
    public void Horizons_lose_no_value_and_revive_none()
    {
        var result = Explore(new HorizonWorld { SendsConditionally = true, LosesDisks = true });
        Assert.True(result.IsClean, result.ToString());
        Assert.Equal(389_052, result.UniqueStates);
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(nameof(HorizonBug.ProposerIgnoresHorizon))]
    [InlineData(nameof(HorizonBug.HolderAddsItsHorizon))]
    [InlineData(nameof(HorizonBug.PassAsksForNoPromise))]
    [InlineData(nameof(HorizonBug.PassFetchesNothing))]
    [InlineData(nameof(HorizonBug.RemovalNeedsNoHorizon))]
    [InlineData(nameof(HorizonBug.ConditionIgnoresHorizon))]
    [InlineData(nameof(HorizonBug.NewDiskVotesAtOnce))]
    public void A_broken_rule_is_found(string name)
    {
        var bug = Enum.Parse<HorizonBug>(name);
        var result = Explore(new HorizonWorld(bug)
        {
            SendsConditionally = bug == HorizonBug.ConditionIgnoresHorizon,
            LosesDisks = bug == HorizonBug.NewDiskVotesAtOnce,
        });
        Assert.Equal(ExplorationEnd.FirstViolation, result.End);
        Assert.NotEqual(PropertyVerdict.Violated, result[Property.NoCheckFails].Verdict);
    }

    private static ExplorationResult Explore(HorizonWorld world) =>
        Exploration.Explore(world, new ExplorationLimits { StatesMax = 2_000_000 }, HorizonWorld.Properties);
}
