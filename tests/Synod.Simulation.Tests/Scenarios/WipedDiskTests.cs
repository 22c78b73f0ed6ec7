namespace Synod.Simulation.Tests;

public sealed class WipedDiskTests
{
    [Checklist("12")]
    [Fact]
    public void Without_a_quorum_a_wiped_member_serves_nothing_and_is_reported_once()
    {
        var world = Scenario.Formed(3, seed: 1);
        var (down, wiped) = (world.Machines[1], world.Machines[2]);
        down.Kill();
        wiped.Kill();
        wiped.Wipe();
        wiped.Boot();
        for (var reconnects = 0; reconnects < 5; reconnects++)
        {
            world.Run(Scenario.ElectionTimeout * 3);
            Assert.False(wiped.Life!.Node!.Status.Serving);
            Assert.Null(world.Leader());
            world.Network.Reset(0, wiped.Index);
        }
        Assert.Equal(1, world.IdentitiesRefused);
        Scenario.AssertGoodEnd(world);
    }
}
