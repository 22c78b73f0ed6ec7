using Synod.Contracts.Typed;
using Synod.Paxos;

namespace Synod.Contracts.Tests.Typed.Histories;

/// <summary>The rows of a cluster. Other transactions can come between the run of a command and its commit.</summary>
internal sealed class Replica(int members)
{
    private readonly string[] _names = [.. Enumerable.Range(0, members).Select(static member => $"{member}")];
    private readonly UntypedState _state = new();

    public Rows Rows => _state.Rows;

    public Registration RegistrationOf(int member) =>
        new(new(_names[member], _names, _names, static _ => false), long.MaxValue);

    public (Transaction Transaction, Attempt Attempt) Prepare(TypedStateMachine version, IWork work)
    {
        var builder = new TransactionBuilder(version, Rows, writer: 1, conflicts: 0);
        Assert.True(builder.TryAdd(work, out var attempt));
        return (builder.Transaction, attempt);
    }

    public bool TryCommit(Transaction transaction) => TransactionOutcome.IsCommitted(
        ((IStateMachine)_state).Apply(Slot.Zero, transaction.ToBytes(), wantOutcome: true)!);

    public Attempt Execute(TypedStateMachine version, IWork work)
    {
        var (transaction, attempt) = Prepare(version, work);
        Assert.True(TryCommit(transaction));
        return attempt;
    }

    /// <summary>A pass of a member's upkeep.</summary>
    /// <returns>Why its version is refused, or null.</returns>
    public string? Start(int member, TypedStateMachine version)
    {
        var registration = RegistrationOf(member);
        Finish(version, registration.Step);
        foreach (var index in registration.Refusal is null ? version.Schema.Indexes : [])
        {
            Finish(version, Upkeep.Build(index));
        }
        return registration.Refusal;
    }

    /// <summary>A later part of that pass. Commands run before it too.</summary>
    public void StoreConversions(TypedStateMachine version) => Finish(version, Upkeep.StoreConversions());

    private void Finish(TypedStateMachine version, Upkeep.Step step)
    {
        for (var round = 0; step.IsDue(version, Rows); round++)
        {
            Assert.True(round < 10, $"{step.Name} does not end.");
            Assert.Null(Execute(version, step).Error);
        }
    }
}
