using Synod.Simulation.Library;
using Synod.Simulator.Catalog;

namespace Synod.Simulation.Tests;

/// <summary>The drivers of the Paxos library on their file store.</summary>
public sealed class DriverWorldTests(ITestOutputHelper output)
{
    [Fact]
    [Trait("Category", "Slow")]
    public void A_log_is_linearizable_and_recovers() => TestSeeds.RunBatch(LibraryWorlds.Log, output);

    [Fact]
    [Trait("Category", "Slow")]
    public void A_register_is_linearizable_and_recovers() => TestSeeds.RunBatch(LibraryWorlds.Register, output);

    [Theory]
    [Trait("Category", "System")]
    [InlineData(nameof(DriverBug.SendsBeforeSync), false, "votes")]
    [InlineData(nameof(DriverBug.SendsBeforeSync), true, "votes")]
    [InlineData(nameof(DriverBug.LostSyncs), false, "store")]
    [InlineData(nameof(DriverBug.SnapshotForgetsVotes), false, "votes")]
    [InlineData(nameof(DriverBug.SnapshotForgetsVotes), true, "agreement")]
    [InlineData(nameof(DriverBug.SameLifeAgain), false, "outcomes")]
    [InlineData(nameof(DriverBug.LocalRead), false, "linearizability")]
    [InlineData(nameof(DriverBug.RepeatsUnknown), false, "once")]
    [InlineData(nameof(DriverBug.NoSnapshotIsSent), false, "liveness")]
    public void A_planted_bug_is_found_by_its_judge(string bug, bool isRegister, string judge) =>
        Assert.Contains(Enumerable.Range(1, 20), seed =>
        {
            var world = new DriverWorld((ulong)seed, isRegister, Enum.Parse<DriverBug>(bug));
            // The checks of the replica may notice the consequences too.
            var stop = Record.Exception(world.Run);
            Assert.True(stop is null or Paxos.InvariantViolatedException, stop?.ToString());
            return world.Verdicts.All.Any(verdict => verdict.StartsWith(judge, StringComparison.Ordinal));
        });
}
