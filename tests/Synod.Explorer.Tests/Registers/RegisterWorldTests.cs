using Synod.Explorer.Registers;

namespace Synod.Explorer.Tests.Registers;

/// <summary>
/// Pinned numbers of unique states of small worlds of CASPaxos. If a number changes, a role behaves differently: find
/// the reason before you pin the new number.
/// </summary>
[Trait("Category", "Slow")]
public class RegisterWorldTests
{
    [Checklist("35", "40", "41")]
    [Theory]
    [InlineData("two proposers", 793, 19)]
    [InlineData("the same with all messages", 32_218, 28)]
    [InlineData("three proposers", 33_826, 28)]
    [InlineData("two attempts each", 39_645, 32)]
    [InlineData("one round trip", 45_051, 31)]
    [InlineData("a crash", 19_528, 22)]
    [InlineData("refusals", 31_625, 24)]
    [InlineData("phase 1 of all, phase 2 of one", 16_700, 34)]
    [InlineData("a read", 13_069, 22)]
    [InlineData("a deleted register", 18_931, 25)]
    [InlineData("a deleted register, a read, late messages", 1_920, 17)]
    [InlineData("conditional accepts", 18_395, 19)]
    [InlineData("conditional and plain accepts", 49_234, 27)]
    [InlineData("conditional accepts of a deleted register", 21_816, 23)]
    public void All_properties_hold_in_every_state_of(string world, int states, int depth) =>
        WorldAssert.IsClean(new RegisterWorld(RegisterWorlds.All[world]), RegisterProperties.All, states, depth);

    [Fact]
    public void A_change_after_another_one_of_the_same_proposer_needs_one_round_trip() =>
        AssertHappens("phase 1 of all, phase 2 of one", RegisterProperties.SomeChangeNeedsOneRoundTrip);

    [Fact]
    public void A_read_can_succeed_without_a_write() => AssertHappens("a read", RegisterProperties.SomeReadSucceeds);

    [Fact]
    public void A_register_can_be_used_again_after_its_removal() =>
        AssertHappens("a deleted register", RegisterProperties.SomeRegisterIsUsedAgain);

    private static void AssertHappens(string world, Property<RegisterWorld> property)
    {
        var result = Exploration.Explore(
            new RegisterWorld(RegisterWorlds.All[world]), new ExplorationLimits(), property);
        Assert.True(result.IsClean, result.ToString());
    }
}
