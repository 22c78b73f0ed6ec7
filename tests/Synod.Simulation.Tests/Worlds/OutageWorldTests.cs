using Synod.Simulation.WholeNodes.Outages;
using Synod.Simulator.Catalog;

namespace Synod.Simulation.Tests;

/// <summary>Times to live and damaged values across stops of all nodes and restores.</summary>
[Trait("Category", "System")]
public sealed class OutageWorldTests(ITestOutputHelper output)
{
    private const int SeedsMax = 12;

    [Fact]
    public void Keys_end_at_their_deadline_and_locks_count_only_running_time() =>
        TestSeeds.RunBatch(OutageWorlds.Deadlines, output);

    /// <summary>The cluster stops before its gate has opened.</summary>
    [Fact]
    public void The_first_keys_of_a_new_cluster_end_at_their_deadline() =>
        Assert.Empty(OutageWorlds.RunDeadlines(new SeedRun(406561048517)).Violations);

    [Fact]
    public void Damage_deletes_no_key() => TestSeeds.RunBatch(OutageWorlds.LostValues, output);

    [Fact]
    public void A_key_that_returns_after_a_stop_is_found() =>
        AssertFound("deadline", static run => OutageWorlds.RunDeadlines(run, DeadlineBug.StopsDoNotCount));

    [Fact]
    public void A_key_that_one_wrong_clock_ends_is_found() =>
        AssertFound("never early", static run => OutageWorlds.RunDeadlines(run, DeadlineBug.OwnClockCounts));

    [Fact]
    public void A_key_that_damage_deletes_is_found() =>
        AssertFound("no deletion", static run => OutageWorlds.RunLostValues(run, deletesLostKeys: true));

    private static void AssertFound(string rule, Func<SeedRun, SeedResult> run) => Assert.Contains(
        Enumerable.Range(1, SeedsMax).SelectMany(seed => run(new SeedRun((ulong)seed)).Violations),
        violation => violation.StartsWith($"{rule},", StringComparison.Ordinal));
}
