using Synod.Simulator.Applications;
using Synod.Simulator.Catalog;

namespace Synod.Simulation.Tests;

[Trait("Category", "Slow")]
public sealed class ApplicationWorldTests(ITestOutputHelper output)
{
    [Fact]
    public void Updates_take_effect_once_and_a_lock_has_one_holder() =>
        TestSeeds.RunBatch(ApiWorlds.Applications, output);

    [Fact]
    public void An_overtaken_update_of_a_busy_key_does_not_starve() =>
        Assert.Empty(new ApplicationWorld(394586421989).Run());

    [Fact]
    public void An_update_that_is_repeated_after_an_unknown_outcome_is_found() =>
        AssertFound("linearizability", static seed => new ApplicationWorld(seed) { RepeatsUnknownUpdates = true });

    [Fact]
    public void A_lock_that_expires_before_its_holder_is_told_is_found() =>
        AssertFound("one holder", static seed => new ApplicationWorld(seed, hasFastClocks: true));

    private static void AssertFound(string rule, Func<ulong, ApplicationWorld> create) => Assert.NotNull(
        ApiWorlds.Applications.Batch.All.SelectMany(seed => create(seed).Run())
            .FirstOrDefault(violation => violation.Contains(rule, StringComparison.Ordinal)));
}
