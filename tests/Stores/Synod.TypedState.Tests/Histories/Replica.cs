using Synod.Contracts;
using Synod.Contracts.Typed;
using Synod.Paxos;
using Synod.TypedState.Commands;
using Synod.TypedState.Replication;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Tests.Histories;

/// <summary>The rows of a cluster. Other transactions can come between the run of a command and its commit.</summary>
internal sealed class Replica(int members)
{
    private readonly string[] _names = [.. Enumerable.Range(0, members).Select(static member => $"{member}")];
    private readonly UntypedState _state = new();

    public Rows Rows => _state.Rows;

    public ContractState State => _state;

    /// <summary>Applies the transactions that 0.5.0 has logged for a state without the contract.</summary>
    /// <param name="history">The first word of their line.</param>
    /// <param name="members">The members of that history.</param>
    public static Replica Recorded(string history, int members)
    {
        var replica = new Replica(members);
        var words = Release.Read("format-8-inferred.txt").Select(static line => line.Split(' '))
            .Single(line => line[0] == history);
        foreach (var word in words[1..])
        {
            Assert.True(replica.TryCommit(Transaction.Read(Convert.FromBase64String(word))));
        }
        return replica;
    }

    /// <summary>Stops all members, and starts them with a version.</summary>
    /// <returns>Why it is refused in the end, or null.</returns>
    public string? RestartAll(ContractState version)
    {
        for (var member = 0; member < members; member++)
        {
            Start(member, version);
        }
        return Assert.Single(Enumerable.Range(0, members).Select(member => Start(member, version)).Distinct());
    }

    public Registration RegistrationOf(int member) =>
        new(new(_names[member], _names, _names, static _ => false), long.MaxValue);

    public (Transaction Transaction, Attempt Attempt) Prepare(ContractState version, IWork work)
    {
        var builder = new TransactionBuilder(version, Rows, writer: 1, conflicts: 0);
        Assert.True(builder.TryAdd(work, out var attempt));
        return (builder.Transaction, attempt);
    }

    public bool TryCommit(Transaction transaction) => TransactionOutcome.IsCommitted(
        ((IStateMachine)_state).Apply(Slot.Zero, transaction.ToBytes(), wantOutcome: true)!);

    public Attempt Execute(ContractState version, IWork work)
    {
        var (transaction, attempt) = Prepare(version, work);
        Assert.True(TryCommit(transaction));
        return attempt;
    }

    /// <summary>A pass of a member's upkeep.</summary>
    /// <returns>Why its version is refused, or null.</returns>
    public string? Start(int member, ContractState version)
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
    public void StoreConversions(ContractState version) => Finish(version, Upkeep.StoreConversions());

    private void Finish(ContractState version, Upkeep.Step step)
    {
        for (var round = 0; step.IsDue(version, Rows); round++)
        {
            Assert.True(round < 10, $"{step.Name} does not end.");
            Assert.Null(Execute(version, step).Error);
        }
    }
}
