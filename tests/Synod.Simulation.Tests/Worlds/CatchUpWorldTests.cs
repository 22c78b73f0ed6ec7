using System.Collections.Concurrent;
using Synod.Simulation.Worlds;

namespace Synod.Simulation.Tests;

/// <summary>Worlds with a lagging node whose peers freeze. The seeds of <see cref="SeedTests"/> apply.</summary>
public sealed class CatchUpWorldTests
{
    private const int SeedsByDefault = 8;

    [Fact]
    public void A_lagging_node_asks_another_peer_when_the_first_one_freezes()
    {
        var bad = new ConcurrentBag<string>();
        SeedRange.FromEnvironment(SeedsByDefault).ForEach((seed, _) =>
        {
            if (CatchUpWorld.Run(seed).Violations is [var first, ..])
            {
                bad.Add($"SYNOD_SEED={seed}: {first}");
            }
        });
        Assert.True(bad.IsEmpty, string.Join(Environment.NewLine, bad));
    }
}
