using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Operators;

namespace Synod.Simulation.Tests;

public sealed class AccidentTests
{
    [Fact]
    public void A_pause_of_the_accidents_also_ends_loss_and_spikes()
    {
        var world = Enumerable.Range(1, 100).Select(static seed => new NodeWorld((ulong)seed)).First(HadNoise);

        Assert.All(world.Network.All(), static link => Assert.Equal(0, link.Conditions.Loss + link.Conditions.Spikes));
        Assert.All(world.Machines, static machine => Assert.Equal(0, machine.Conditions.Spikes));
    }

    private static bool HadNoise(NodeWorld world)
    {
        var accidents = new Accidents(world, world.Machines[0].Chance.Fork());
        _ = accidents.RunAsync();
        accidents.AreOn = true;
        var hasNoise = world.Network[0, 1] is { Loss: > 0, Spikes: > 0 };
        Assert.True(accidents.PauseAsync().IsCompleted);
        return hasNoise;
    }
}
