using System.Runtime.ExceptionServices;
using Synod.Paxos;
using Synod.TypedState.Commands;
using Synod.TypedState.Exports;
using Synod.TypedState.Indexes;
using Synod.TypedState.Replication;
using Synod.TypedState.Versions;

namespace Synod.Contracts.Typed;

/// <summary>
/// A state for a unit test: no node, no threads, no waiting. Commands, indexes and upgrades run the same code as in a
/// cluster. One thread at a time may use it.
/// </summary>
/// <typeparam name="T">The state.</typeparam>
public sealed class TestState<T>
    where T : ContractState, new()
{
    private readonly T _machine = new();
    private readonly ContractState _replica;
    private readonly List<string> _members;
    private readonly string _self;

    /// <summary>An empty state.</summary>
    /// <exception cref="StateFormatException">The class has a mistake.</exception>
    public TestState()
        : this(new UntypedState(), [])
    {
    }

    private TestState(ContractState replica, List<string> members, string? self = null)
    {
        _replica = replica;
        _members = members;
        _self = self ?? FormattableString.Invariant($"{replica.Rows.Revision}");
        members.Add(_self);
        try
        {
            Settle();
        }
        catch (StateFormatException)
        {
            members.Remove(_self);
            throw;
        }
    }

    /// <summary>The present state, for reading. Later commands do not change it.</summary>
    public T State => (T)_machine.ViewOf(_replica.Rows);

    internal Rows Rows => _replica.Rows;

    private UpkeepMembers Members => new(_self, [.. _members], [_self], member => !_members.Contains(member));

    /// <summary>Carries out a command. If it throws, nothing changes.</summary>
    /// <typeparam name="TAnswer">What the command returns.</typeparam>
    /// <param name="command">The command.</param>
    /// <param name="requestId">With the same id, a repeated command gets the first answer.</param>
    public TAnswer Execute<TAnswer>(ICommand<T, TAnswer> command, string? requestId = null)
    {
        ArgumentNullException.ThrowIfNull(command);
        return (TAnswer)Commit(new StoredCommand<T>(_machine.Json, command, requestId))!;
    }

    /// <summary>Removes the rows whose time is before this one.</summary>
    public void Expire(DateTimeOffset now)
    {
        Finish(Upkeep.ReportTime(Members, now));
        foreach (var index in _machine.Schema.Indexes.Where(static each => each.Definition.Kind == IndexKind.Expiry))
        {
            Finish(Upkeep.Expire(index, Members));
        }
    }

    /// <summary>Starts another version of the application on the same rows, as in a rolling deployment.</summary>
    /// <typeparam name="TOther">Its state.</typeparam>
    /// <exception cref="UniqueIndexException">The rows violate one of its indexes.</exception>
    /// <exception cref="StateFormatException">A cluster would refuse that version.</exception>
    public TestState<TOther> StartBeside<TOther>()
        where TOther : ContractState, new() => new(_replica, _members);

    /// <summary>Ends the deployment: only this version remains, so it writes its own formats.</summary>
    public void StopOthers()
    {
        _members.RemoveAll(member => member != _self);
        Settle();
    }

    /// <summary>Begins a rolling deployment on the replica of a real cluster.</summary>
    internal static TestState<T> InPlaceOfMember(ContractState replica)
    {
        List<string> members =
        [
            .. from each in InstanceShape.AllIn(replica.Rows)
               orderby !each.Shape.IsRefused
               select each.Member,
        ];
        // The move to the contract is no rolling deployment.
        var others = members.Skip(1).Where(member => InstanceShape.Of(member, replica.Rows)!.HasContract);
        return new(replica, [.. others], members.FirstOrDefault());
    }

    internal List<ExportedRow> Export() => [.. new RowExport(_machine, Rows).All()];

    /// <summary>Adds or overwrites a row.</summary>
    internal void Import(ExportedRow row) => Commit(new ImportWork(row));

    private void Settle()
    {
        var registration = new Registration(Members, long.MaxValue);
        Finish(registration.Step);
        if (registration.Refusal is { } refusal)
        {
            throw new StateFormatException(refusal);
        }
        Array.ForEach(_machine.Schema.Indexes, index => Finish(Upkeep.Build(index)));
        Finish(Upkeep.StoreConversions());
    }

    private void Finish(Upkeep.Step step)
    {
        while (step.IsDue(_machine, _replica.Rows))
        {
            Commit(step);
        }
    }

    private object? Commit(IWork work)
    {
        var builder = new TransactionBuilder(_machine, _replica.Rows, writer: 1, conflicts: 0);
        builder.TryAdd(work, out var attempt);
        var outcome = ((IStateMachine)_replica).Apply(Slot.Zero, builder.Transaction.ToBytes(), wantOutcome: true)!;
        Check.That(TransactionOutcome.IsCommitted(outcome));
        if (attempt.Error is { } error)
        {
            ExceptionDispatchInfo.Throw(error);
        }
        return attempt.Answer;
    }
}
