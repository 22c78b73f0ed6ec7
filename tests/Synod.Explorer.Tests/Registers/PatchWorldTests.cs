using Synod.Explorer.Registers;
using Synod.Paxos;

namespace Synod.Explorer.Tests.Registers;

/// <summary>Worlds of CASPaxos whose values travel as patches, and whose acceptors restart from them.</summary>
public class PatchWorldTests
{
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("two proposers", 1_300, 21)]
    [InlineData("a deleted register, a read, late messages", 1_920, 17)]
    public void All_properties_hold_with_patches_in(string world, int states, int depth) => WorldAssert.IsClean(
        With<PatchJournal>(world), [.. RegisterProperties.All, RegisterProperties.PatchesAreExact], states, depth);

    [Theory]
    [Trait("Category", "Long")]
    [InlineData("a crash", 162_287, 28)]
    [InlineData("conditional and plain accepts", 268_401, 31)]
    [InlineData("a deleted register", 182_814, 28)]
    public void All_properties_hold_with_patches_in_the_larger_world(string world, int states, int depth) =>
        All_properties_hold_with_patches_in(world, states, depth);

    [Fact]
    public void An_acceptor_can_lack_the_base()
    {
        var result = Exploration.Explore(
            With<PatchJournal>("two proposers"), new ExplorationLimits(), RegisterProperties.SomeBaseIsMissing);
        Assert.True(result.IsClean, result.ToString());
    }

    [Fact]
    public void A_patch_of_another_base_gives_a_value_that_was_never_proposed() =>
        WorldAssert.IsViolated(With<TakesAnyBase>("a deleted register"), RegisterProperties.PatchesAreExact, 6);

    [Fact]
    public void A_restart_fails_unless_it_skips_the_patches_that_the_checkpoint_has() =>
        WorldAssert.IsViolated(With<ExpectsOlderCheckpoint>("two proposers"), RegisterProperties.PatchesAreExact, 13);

    [Fact]
    [Trait("Category", "Slow")]
    public void A_restart_fails_unless_it_skips_the_patches_of_a_removed_register() =>
        WorldAssert.IsViolated(With<ExpectsRegister>("a deleted register"), RegisterProperties.PatchesAreExact, 10);

    private static RegisterWorld With<T>(string world)
        where T : PatchJournal, new() => new(RegisterWorlds.All[world] with { MakeJournal = static () => new T() });

    private sealed class TakesAnyBase : PatchJournal
    {
        public override Ballot BaseFor(Ballot named, Ballot held) => held;
    }

    private sealed class ExpectsOlderCheckpoint : PatchJournal
    {
        protected override bool Skips(Ballot held) => held.IsNone;
    }

    private sealed class ExpectsRegister : PatchJournal
    {
        protected override bool Skips(Ballot held) => !held.IsNone;
    }
}
