using Synod.Simulator.Catalog;
using Synod.Simulator.Schedules;

namespace Synod.Simulation.Tests;

[Trait("Category", "Slow")]
public sealed class ScheduleWorldTests(ITestOutputHelper output)
{
    [Fact]
    public void Each_of_a_thousand_occurrences_has_one_outcome() =>
        TestSeeds.RunBatch(ScheduleWorlds.Schedules, output);

    [Fact]
    public void A_seed_gives_the_same_run_twice() =>
        Assert.Equal(ScheduleWorlds.Schedules.Run(new(2)).TraceHash, ScheduleWorlds.Schedules.Run(new(2)).TraceHash);

    [Theory]
    [InlineData(nameof(ScheduleBug.TrustsOneClock), "never early")]
    [InlineData(nameof(ScheduleBug.ForgetsClockDelay), "no skip")]
    [InlineData(nameof(ScheduleBug.WritesWithoutRevision), "one outcome")]
    [InlineData(nameof(ScheduleBug.WritesWithoutLock), "fencing")]
    [InlineData(nameof(ScheduleBug.TakesAnyClaimForItsOwn), "one start")]
    [InlineData(nameof(ScheduleBug.IgnoresOverrun), "no overlap")]
    [InlineData(nameof(ScheduleBug.NewExpressionCountsFromLastRun), "no late run")]
    [InlineData(nameof(ScheduleBug.IgnoresSummerTime), "one outcome")]
    [InlineData(nameof(ScheduleBug.DropsMissed), "one outcome")]
    [InlineData(nameof(ScheduleBug.RecordsInterruptionAsSuccess), "true outcome")]
    [InlineData(nameof(ScheduleBug.KeepsRequest), "one start")]
    [InlineData(nameof(ScheduleBug.ForgetsFailures), "one start")]
    public void The_batch_finds_a_planted_bug(string bug, string rule) => Assert.Contains(
        ScheduleWorlds.Schedules.Batch.All,
        seed => new ScheduleWorld(seed) { Bug = Enum.Parse<ScheduleBug>(bug) }.Run()
            .Any(violation => violation.StartsWith(rule, StringComparison.Ordinal)));
}
