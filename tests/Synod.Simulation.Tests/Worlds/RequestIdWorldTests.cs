using Synod.Simulator.Catalog;
using Synod.Simulator.RequestIds;

namespace Synod.Simulation.Tests;

[Trait("Category", "Slow")]
public sealed class RequestIdWorldTests(ITestOutputHelper output)
{
    [Fact]
    public void A_payment_happens_once_across_restarts_and_restores() =>
        TestSeeds.RunBatch(TypedWorlds.RequestIds, output);

    [Theory]
    [InlineData(nameof(IdBug.ForgetsByVolume), "once")]
    [InlineData(nameof(IdBug.TrustsOneClock), "once")]
    [InlineData(nameof(IdBug.ForgetsRefusals), "same outcome")]
    public void The_batch_finds_a_planted_bug(string bug, string rule) => Assert.Contains(
        TypedWorlds.RequestIds.Batch.All,
        seed => new RequestIdWorld(seed, Enum.Parse<IdBug>(bug)).Run()
            .Any(violation => violation.StartsWith(rule, StringComparison.Ordinal)));
}
