using Synod.Simulation.SingleDecree;

namespace Synod.Simulation.Tests;

/// <summary>Single-decree Paxos on its durable stores. The variables of <see cref="SeedTests"/> apply.</summary>
public sealed class DecreeWorldTests
{
    [Fact]
    public void One_value_is_chosen_and_no_promise_is_forgotten() => SeedRange.FromEnvironment(40).ForEach(
        static (seed, _) => Assert.All(
            new DecreeWorld(seed).Run().Verdicts.All, found => Assert.Fail($"SYNOD_SEED={seed}: {found}")));

    [Fact]
    public void A_planted_sync_that_does_nothing_is_found() => Assert.Contains(Enumerable.Range(1, 10), static seed =>
    {
        var world = new DecreeWorld((ulong)seed);
        world.Members[1].Medium.SyncsAreLies = true;
        return world.Run().Verdicts.All.Count > 0;
    });
}
