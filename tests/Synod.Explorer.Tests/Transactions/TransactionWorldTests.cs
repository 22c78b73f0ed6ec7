using Synod.Explorer.Transactions;
using Synod.Paxos;
using Synod.Paxos.Transactions;

namespace Synod.Explorer.Tests.Transactions;

public class TransactionWorldTests
{
    private static readonly TransactionWorldOptions Faulty = new("ab", "ab") { TimeoutsMax = 1, RecoveriesMax = 1 };

    [Checklist("25")]
    [Theory]
    [InlineData("ab ab", 2, 2, false, 43_779, 20)]
    [InlineData("ab ab", 1, 1, true, 14_605, 19)]
    [InlineData("acd bcd", 1, 1, false, 125_176, 24)]
    [InlineData("ab bc ac", 0, 1, false, 9_399, 19)]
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
    public void A_commit_without_the_intent_of_the_primary_loses_writes() => Violates("all writes or none", Faulty with
    {
        Rule = (TransactionState state, TransactionStep step, out TransactionState next, out Value? write) =>
            state.Step(step, out next, out write) is var answer && step.Kind == StepKind.Commit
                ? StepAnswer.Done : answer,
    });

    [Fact]
    public void A_recovery_that_ignores_the_commit_record_loses_writes() => Violates("all writes or none", Faulty with
    {
        Recover = (phase, _) => TransactionRecovery.Next(phase, StepAnswer.Done),
    });

    [Fact]
    public void A_record_that_is_forgotten_before_the_writes_loses_them() => Violates("all writes or none", Faulty with
    {
        Recover = (phase, answer) =>
            answer == StepAnswer.Committed ? RecoveryPhase.Forgetting : TransactionRecovery.Next(phase, answer),
    });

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
