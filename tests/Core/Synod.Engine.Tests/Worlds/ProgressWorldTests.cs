using Synod.Explorer;

namespace Synod.Engine.Tests;

public sealed class ProgressWorldTests
{
    [Fact]
    [Trait("Category", "Slow")]
    public void A_witness_stops_a_copy_and_raises_no_false_alarm()
    {
        var result = Explore(ProgressBug.None);
        Assert.True(result.IsClean, result.ToString());
        Assert.Equal(42_391, result.UniqueStates);
    }

    [Theory]
    [InlineData(ProgressBug.RecordIsToldBeforeItsSync)]
    [InlineData(ProgressBug.PresentPositionCounts)]
    [InlineData(ProgressBug.WitnessKeepsTheLastReport)]
    [InlineData(ProgressBug.RunsHaveOneNumber)]
    public void A_broken_rule_is_found(ProgressBug bug)
    {
        var result = Explore(bug);
        Assert.Equal(ExplorationEnd.FirstViolation, result.End);
        Assert.NotEqual(PropertyVerdict.Violated, result[Property.NoCheckFails].Verdict);
    }

    private static ExplorationResult Explore(ProgressBug bug) =>
        Exploration.Explore(new ProgressWorld(bug), new ExplorationLimits(), ProgressWorld.Properties);
}
