using Synod.Paxos.Transactions;

namespace Synod.Paxos.Tests.Pages;

/// <summary>
/// The example of docs/internals/algorithms/transactions-over-registers.md; see <see cref="EssentialPages"/>.
/// </summary>
public class TransactionPages
{
    [Fact]
    public void Another_node_finishes_a_committed_transaction()
    {
        // page: register-transactions
        // An array stands for two registers. Register 0 is the primary.
        var states = new TransactionState[2];
        var contents = new Value?[2];
        var id = new Ballot(1, new NodeId(1), 1);

        StepAnswer Send(StepKind kind, int register, string? data = null)
        {
            var primary = register == 0 ? default(Value?) : Value.FromText("0");
            var step = new TransactionStep(kind, id, primary, data is null ? null : Value.FromText(data));
            var answer = states[register].Step(step, out states[register], out var write);
            if (write is not null)
            {
                contents[register] = write;
            }
            return answer;
        }

        var coordinator = new TransactionCoordinator(registers: 2);
        while (coordinator.TryNext(out var kind, out var register))          // the locks
        {
            var locked = Send(kind, register, "new");
            coordinator.Take(register, locked, hasStaged: true);
        }
        coordinator.Decide(commits: true);
        coordinator.TryNext(out var commit, out _);
        var committed = Send(commit, 0, "1");
        Check.That(committed == StepAnswer.Done);

        // The coordinator dies. Another node finds the intent in register 1, and asks the primary.
        Check.That(states[1].IsInDoubt && contents[1] is null);
        var decision = Send(StepKind.Release, 0);
        var phase = TransactionRecovery.Next(RecoveryPhase.Deciding, decision);
        var finished = Send(TransactionRecovery.StepOf(phase), 1);
        Check.That(finished == StepAnswer.Done && contents[1] == contents[0]);
        // end of page
    }
}
