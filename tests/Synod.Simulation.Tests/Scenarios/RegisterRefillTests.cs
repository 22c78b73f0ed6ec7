using Synod.Engine.Lifecycle;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Life;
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

    /// <summary>A round of the client takes many round trips, because its value needs a second on the line.</summary>
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(1600)]
    [InlineData(1900)]
    public void A_repair_and_a_client_do_not_keep_outbidding_each_other(int milliseconds) =>
        Run("registers", async cluster =>
        {
            var (members, value) = (cluster.Members, new byte[Megabyte]);
            Assert.True(await WriteAsync(members[0]));
            Assert.True(await WriteAsync(members[0]));
            await cluster.SlowDownAsync(mbit: 10, roundTrip: 140);
            members[2].Stop();
            members[2].Wipe();
            cluster.Tools.Start(members[2]);
            await cluster.World.Routines.DelayAsync(milliseconds);

            for (var end = cluster.World.Routines.Now + TimeSpan.FromSeconds(30); cluster.World.Routines.Now < end;)
            {
                var meter = cluster.Measure();
                Assert.True(await WriteAsync(members[1]), "a write fails");
                Assert.InRange(meter.Seconds(), 0, 2.5);
            }

            Assert.True(members[2].IsReady, "the refill has not ended");

            Task<bool> WriteAsync(NodeMachine member)
            {
                Array.Fill(value, (byte)(value[0] + 1)); // A similar value would travel as a patch.
                var key = $"long{value[0] % 2}";
                return PlainWrites.WriteAsync(member.Process!.Find(StoreName.Registers)!, key, value);
            }
        }, seed: (ulong)milliseconds);
}
