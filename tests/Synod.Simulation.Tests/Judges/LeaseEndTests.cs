using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.Simulation.Worlds;

namespace Synod.Simulation.Tests;

/// <summary>The demand that all leases end in a healed world.</summary>
public sealed class LeaseEndTests
{
    private const long TtlSeconds = 3;

    private readonly World _world = Scenario.Formed(3, seed: 1);

    public LeaseEndTests() => new LeaseClient(_world).Grant(_world.Machines[0], TtlSeconds);

    /// <summary>A member still forwards a grant after its client has given up.</summary>
    [Fact]
    public void A_lease_that_is_granted_late_has_its_own_time()
    {
        _world.Scheduler.After(TimeSpan.FromSeconds(TtlSeconds), () =>
            LeaseClient.Submit(_world.Machines[0], static writer => writer.LeaseGrant(new LeaseGrant(8, TtlSeconds))));

        Scenario.AssertGoodEnd(_world);

        Assert.Equal(0, _world.Machines[0].Life!.Node!.State.Store.LeaseCount);
    }

    [Fact]
    public void A_lease_that_is_still_renewed_is_a_violation()
    {
        for (var second = 1; second <= TtlSeconds; second++)
        {
            _world.Scheduler.After(TimeSpan.FromSeconds(second), () => LeaseClient.BeginRenewal(_world.Machines[0]));
        }

        _world.Heal([0, 1, 2]);
        _world.DemandProgress(RandomWorld.ProgressWithin);

        Assert.StartsWith("leases", Assert.Single(_world.Violations), StringComparison.Ordinal);
    }
}
