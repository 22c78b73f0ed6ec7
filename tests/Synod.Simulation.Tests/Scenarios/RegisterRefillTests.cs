using static Synod.Simulation.Tests.SlowCluster;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>Late answers do not make a refill of the registers move a value twice. All times are simulated.</summary>
public sealed class RegisterRefillTests
{
    /// <summary>One TCP connection carries about 1 Mbit/s at this round trip if 1 % of its packets are lost.</summary>
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(1, 40, 100_000)]
    [InlineData(10, 5, Megabyte)]
    public void An_answer_that_waits_in_a_queue_is_not_requested_again(int mbit, int values, int valueBytes) =>
        Run("registers", async cluster =>
        {
            for (var left = values; left > 0; left--)
            {
                Assert.True(await cluster.WriteAsync(cluster.Leader, valueBytes));
            }
            await cluster.SlowDownAsync(mbit, roundTrip: 150);
            var wiped = cluster.Members.First(member => member != cluster.Leader);
            wiped.Stop();
            wiped.Wipe();
            cluster.Tools.Start(wiped);
            var meter = cluster.Measure();
            Assert.True(await cluster.World.Routines.UntilAsync(TimeSpan.FromMinutes(1), () => wiped.IsReady));
            await cluster.World.Routines.DelayAsync(5000);
            Assert.InRange(meter.Bytes() / (values * valueBytes), 0.8, 1.05);
        });
}
