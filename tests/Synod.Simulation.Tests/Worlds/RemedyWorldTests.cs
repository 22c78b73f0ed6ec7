using Synod.Simulation.WholeNodes.Remedies;
using Synod.Simulator.Catalog;

namespace Synod.Simulation.Tests;

/// <summary>An operator obeys <c>synod check</c> while links are cut.</summary>
[Trait("Category", "System")]
public sealed class RemedyWorldTests(ITestOutputHelper output)
{
    private const int SeedsMax = 12;

    [Fact]
    public void No_remedy_costs_the_majority() => TestSeeds.RunBatch(RemedyWorlds.Remedies, output);

    [Theory]
    [InlineData(RemedyBug.MinorityJudges, "majority's view")]
    [InlineData(RemedyBug.NoDrain, "remedy")]
    internal void Harmful_advice_is_found(RemedyBug bug, string rule) => Assert.Contains(
        Enumerable.Range(1, SeedsMax).SelectMany(seed => RemedyWorlds.Run(new SeedRun((ulong)seed), bug).Violations),
        violation => violation.StartsWith($"{rule},", StringComparison.Ordinal));
}
