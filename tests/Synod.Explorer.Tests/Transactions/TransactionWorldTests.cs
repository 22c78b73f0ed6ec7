using Synod.Explorer.Transactions;
using Synod.Paxos;
using Synod.Paxos.Transactions;

namespace Synod.Explorer.Tests.Transactions;

public class TransactionWorldTests
{
    private static readonly TransactionWorldOptions Faulty = new("ab", "ab") { TimeoutsMax = 1, RecoveriesMax = 1 };

    [Checklist("25")]
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("ab ab", 2, 2, false, 156_278, 20)]
    [InlineData("ab ab", 1, 1, true, 33_807, 20)]
    [InlineData("acd bcd", 1, 0, false, 3_930, 19)]
    [InlineData("acd bcd", 0, 1, false, 51_946, 28)]
    [InlineData("ab bc ac", 0, 1, false, 15_510, 20)]
    public void Transactions_are_atomic_ordered_and_free_of_deadlocks(
        string transactions, int timeouts, int recoveries, bool stagesLater, int states, int depth) =>
            WorldAssert.IsClean(
        new TransactionWorld(new TransactionWorldOptions(transactions.Split(' '))
        {
            TimeoutsMax = timeouts,
            RecoveriesMax = recoveries,
            StagesLater = stagesLater,
        }),
        [
            .. TransactionWorld.Safety,
            Property.Sometimes<TransactionWorld>(
                "both commit", w => w.HasCommitted(0) && w.HasCommitted(1) && w.IsClean),
            Property.Sometimes<TransactionWorld>("one aborts", w => w.OutcomeOf(0) == TransactionOutcome.Aborted),
        ],
        states, depth);

    [Fact]
    [Trait("Category", "Long")]
    public void Two_transactions_on_three_registers_each_survive_a_timeout_and_a_recovery() =>
        Transactions_are_atomic_ordered_and_free_of_deadlocks("acd bcd", 1, 1, false, 773_782, 29);

    [Checklist("25")]
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("abc", 1, false, 48_516, 20)]
    [InlineData("ab", 2, false, 5_736, 14)]
    [InlineData("ab", 2, true, 151_556, 25)]
    public void Recoveries_from_unchosen_values_with_late_answers_lose_no_write(
        string keys, int nodes, bool hasLists, int states, int depth) => WorldAssert.IsClean(
        new TransactionWorld(new(keys)
        {
            TimeoutsMax = 3 - nodes,
            RecoveriesMax = 2,
            RecoveringNodes = nodes,
            HasLists = hasLists,
        }),
        [
            .. TransactionWorld.Safety,
            Property.Sometimes<TransactionWorld>("all is removed", w => w.HasCommitted(0) && w.IsClean),
        ],
        states, depth);

    [Fact]
    public void A_read_that_waits_for_one_transaction_only_is_current() => WorldAssert.IsClean(
        new TransactionWorld(new("ab", "ab", "bc") { Read = 'b' }), TransactionWorld.Safety, 1_296, depth: 16);

    [Fact]
    public void A_commit_without_the_intent_of_the_primary_loses_writes() => Violates("all writes or none", Faulty with
    {
        Rule = (TransactionState state, TransactionStep step, out TransactionState next, out Value? write) =>
            state.Step(step, out next, out write) is var answer && step.Kind == StepKind.Commit
                ? StepAnswer.Done : answer,
    });

    [Theory]
    [InlineData(HostMistake.IgnoresRecord, "all writes or none")]
    [InlineData(HostMistake.IgnoresKeys, "all writes or none")]
    [InlineData(HostMistake.ReadsInDoubt, "a read is current")]
    public void A_mistake_of_the_host_is_found(HostMistake mistake, string property) =>
        Violates(property, Faulty with { Mistake = mistake, Read = 'b' });

    /// <summary>The recovery begins at a first lock that is not chosen yet, and hears after the commit.</summary>
    [Fact]
    public void An_answer_covers_only_the_intents_that_were_found_before_its_question() => WorldAssert.IsViolated(
        new TransactionWorld(new("ab") { TimeoutsMax = 1, RecoveriesMax = 1, Mistake = HostMistake.ReusesAnswer }),
        TransactionWorld.Safety[0], steps: 8);

    [Fact]
    public void Waiting_with_a_higher_register_deadlocks() => Violates("no deadlock", new("acd", "bcd")
    {
        Rule = (TransactionState state, TransactionStep step, out TransactionState next, out Value? write) =>
            state.Step(
                step.Kind == StepKind.Release ? step with { Kind = StepKind.Forget } : step, out next, out write),
    });

    private static void Violates(string property, TransactionWorldOptions options) => Assert.Equal(
        PropertyVerdict.Violated,
        Exploration.Explore(
            new TransactionWorld(options), new ExplorationLimits(),
                TransactionWorld.Safety.Single(p => p.Name == property))
            [property].Verdict);
}
