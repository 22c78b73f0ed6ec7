using Synod.Simulation.Registers.Transactions;
using Synod.Simulator.Catalog;

namespace Synod.Simulation.Tests;

/// <summary>Worlds of transactions over registers.</summary>
public sealed class TransactionWorldTests(ITestOutputHelper output)
{
    private const int SeedsOfABug = 40;

    [Checklist("23", "25", "35", "38", "41")]
    [Fact]
    public void Transactions_are_strictly_serializable_and_leave_nothing_behind() =>
        TestSeeds.RunBatch(StoreWorlds.Transactions, output);

    [Theory]
    [Trait("Category", "System")]
    [InlineData(nameof(TransactionBug.SeparateChanges))]
    [InlineData(nameof(TransactionBug.SeparateReads))]
    [InlineData(nameof(TransactionBug.GuessedFailure))]
    public void A_planted_bug_of_transactions_is_found(string bug) => Assert.Contains(
        Enumerable.Range(1, SeedsOfABug),
        seed => TransactionWorld.Run((ulong)seed, bug: Enum.Parse<TransactionBug>(bug)).Violations
            .Any(static verdict => verdict.StartsWith("transactions", StringComparison.Ordinal)));

    /// <summary>A kill leaves records behind a torn write, and a power failure brings them to the medium.</summary>
    [Fact]
    public void A_record_that_recovery_has_discarded_is_no_acceptance() =>
        Assert.Empty(TransactionWorld.Run(700684429780).Violations);

    /// <summary>A power failure loses the record with that time, but not the beginning of the new segment.</summary>
    [Fact]
    public void The_running_time_at_the_beginning_of_a_segment_is_durable() =>
        Assert.Empty(TransactionWorld.Run(648747055826).Violations);

    /// <summary>Rivals leave a register under new ballots on a quorum, and none of these is chosen.</summary>
    [Fact]
    public void A_rescan_writes_a_register_whose_new_ballots_differ() =>
        Assert.Empty(TransactionWorld.Run(385487015072).Violations);

    [Fact]
    public void The_same_seed_gives_the_same_run() => Assert.Equal(
        TransactionWorld.Run(3).Registers.Scheduler.TraceHash, TransactionWorld.Run(3).Registers.Scheduler.TraceHash);
}
