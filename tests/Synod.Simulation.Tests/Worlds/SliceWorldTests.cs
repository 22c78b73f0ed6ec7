using Synod.Simulator.Catalog;
using Synod.Simulator.Slices;

namespace Synod.Simulation.Tests;

public sealed class SliceWorldTests(ITestOutputHelper output)
{
    [Fact]
    [Trait("Category", "Slow")]
    public void Reads_in_slices_show_nothing_wrong() => TestSeeds.RunBatch(ApiWorlds.Slices, output);

    [Theory]
    [Trait("Category", "System")]
    [InlineData(nameof(SliceBug.HoldsKeepNothing), "instead of")]
    [InlineData(nameof(SliceBug.ComparisonsSeeLaterWrites), "instead of")]
    [InlineData(nameof(SliceBug.HoldIsNotReleased), "holds versions")]
    public void The_judges_find_planted_bugs(string bug, string finding) => Assert.Contains(
        Enumerable.Range(1, 10).SelectMany(seed => new SliceWorld((ulong)seed, Enum.Parse<SliceBug>(bug)).Run()),
        violation => violation.Contains(finding, StringComparison.Ordinal));

    /// <summary>In this seed, several members have a long backlog of slow commands when the faults end.</summary>
    [Fact]
    public void Slow_commands_end_with_the_other_faults()
    {
        var slices = new SliceWorld(889512829243);
        Assert.Empty(slices.Run());
        Assert.True(slices.World.Scheduler.Now < new Paxos.Instant(0) + TimeSpan.FromMinutes(1));
    }

    /// <summary>In this seed, a holder learns of its grant after the lease has ended.</summary>
    [Fact]
    public void A_grant_without_a_whole_second_left_promises_nothing() =>
        Assert.Empty(new SliceWorld(808904810957).Run());

    /// <summary>In this seed, the answer to a renewal is a second late, and the leader's clock is fast.</summary>
    [Fact]
    public void A_late_renewal_does_not_promise_the_margin_for_drift() =>
        Assert.Empty(new SliceWorld(80284621044).Run());

    [Fact]
    public void One_seed_gives_one_run()
    {
        SliceWorld[] worlds = [new(2), new(2)];
        Array.ForEach(worlds, static world => world.Run());
        Assert.Equal(worlds[0].World.Scheduler.TraceHash, worlds[1].World.Scheduler.TraceHash);
    }
}
