using Synod.Explorer;

namespace Synod.Engine.Tests;

public sealed class FoundingWorldTests
{
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(2, 2, 1_618)]
    [InlineData(3, 1, 95_680)]
    public void No_lost_disk_gives_a_founder_a_second_vote(int founders, int losses, int states)
    {
        var result = Explore(new FoundingWorld(founders, losses));
        Assert.True(result.IsClean, result.ToString());
        Assert.Equal(states, result.UniqueStates);
    }

    [Fact]
    [Trait("Category", "Long")]
    public void Two_lost_disks_of_three_give_no_second_vote() =>
        No_lost_disk_gives_a_founder_a_second_vote(founders: 3, losses: 2, states: 892_578);

    [Theory]
    [InlineData(FoundingBug.ListIsToldBeforeItIsDurable)]
    [InlineData(FoundingBug.VotesWithItsOwnList)]
    [InlineData(FoundingBug.NewDiskKeepsTheIdentity)]
    [InlineData(FoundingBug.BeginningIsNotTold)]
    public void A_broken_rule_is_found(FoundingBug bug)
    {
        var result = Explore(new FoundingWorld(founders: 2, lossesMax: 1, bug));
        Assert.Equal(ExplorationEnd.FirstViolation, result.End);
        Assert.NotEqual(PropertyVerdict.Violated, result[Property.NoCheckFails].Verdict);
    }

    private static ExplorationResult Explore(FoundingWorld world) =>
        Exploration.Explore(world, new ExplorationLimits { StatesMax = 5_000_000 }, FoundingWorld.Properties);
}
