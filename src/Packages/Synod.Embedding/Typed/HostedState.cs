using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using Synod.Client;
using Synod.Contracts;
using Synod.Contracts.Typed;
using Synod.Engine.Requests;
using Synod.TypedState.Catalogs;
using Synod.TypedState.Commands;
using Synod.TypedState.Json;
using Synod.TypedState.Replication;

namespace Synod.Typed;

/// <summary>What a node has for one state machine of the application. Most of it only serves a typed one.</summary>
internal sealed class HostedState
{
    private readonly bool _isDeclaredTyped;
    private volatile StateJson? _json;
    private volatile bool _hasIndexes;

    public HostedState(SynodNode node, string name, ILogger log)
    {
        (Requests, Log) = (new GroupRequests(node, name), log);
        _isDeclaredTyped = node.Options.StateMachineTypes[name].IsAssignableTo(typeof(ContractState));
        Writer = new TypedWriter(this, Requests.CommitAsync, Requests.Timeout);
        Watches = new Watches(this);
        Upkeep = new StateUpkeep(this, node);
    }

    public GroupRequests Requests { get; }

    public TypedWriter Writer { get; }

    public ILogger Log { get; }

    public Watches Watches { get; }

    public StateUpkeep Upkeep { get; }

    public bool IsTyped => _isDeclaredTyped || _json is not null;

    /// <summary>The conflicts of this instance's transactions, by table.</summary>
    public ConcurrentDictionary<string, long> Conflicts { get; } = new(StringComparer.Ordinal);

    /// <summary>Gets each state machine that the node creates, before its recovery.</summary>
    /// <exception cref="StateFormatException">Its class has a mistake, so the node must not start.</exception>
    /// <remarks>Without the dependencies, trimming would hide comparers from <see cref="StoredComparers"/>.</remarks>
    [DynamicDependency("Comparer", typeof(Dictionary<,>))]
    [DynamicDependency("Comparer", typeof(HashSet<>))]
    [DynamicDependency("Comparer", typeof(OrderedDictionary<,>))]
    [DynamicDependency("Comparer", typeof(SortedDictionary<,>))]
    [DynamicDependency("Comparer", typeof(SortedList<,>))]
    [DynamicDependency("Comparer", typeof(SortedSet<>))]
    [DynamicDependency("Comparer", typeof(ConcurrentDictionary<,>))]
    [DynamicDependency("Comparer", typeof(FrozenDictionary<,>))]
    [DynamicDependency("Comparer", typeof(FrozenSet<>))]
    [DynamicDependency("KeyComparer", typeof(ImmutableDictionary<,>))]
    [DynamicDependency("KeyComparer", typeof(ImmutableHashSet<>))]
    [DynamicDependency("KeyComparer", typeof(ImmutableSortedDictionary<,>))]
    [DynamicDependency("KeyComparer", typeof(ImmutableSortedSet<>))]
    public IStateMachine Adopt(IStateMachine created)
    {
        if (created is ContractState typed)
        {
            (_hasIndexes, _json) = (typed.Schema.Indexes.Length > 0, typed.Json);
            typed.ChangeLog.Appended = Watches.Wake;
            Upkeep.Start();
        }
        return created;
    }

    public async Task<TAnswer> ExecuteAsync<T, TAnswer>(
        ICommand<T, TAnswer> command, string? requestId, FencedCalls? fenced, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(command);
        using var span = StateTraces.Start("command", Requests.Name, command.GetType());
        try
        {
            await AwaitStartAsync(cancellationToken).ConfigureAwait(false);
            if (Upkeep.Refusal is { } refusal)
            {
                throw new StateFormatException($"The state machine {Requests.Name} takes no command: {refusal}");
            }
            var stored = new StoredCommand<T>(_json!, command, requestId);
            if (requestId is not null)
            {
                await Upkeep.Ids.AwaitGateAsync(cancellationToken).ConfigureAwait(false);
            }
            var answer = fenced?.PassAsync(stored, span, cancellationToken)
                ?? Writer.ExecuteAsync(stored, span, cancellationToken);
            return (TAnswer)(await answer.ConfigureAwait(false))!;
        }
        catch (Exception e) when (span.Fail(e))
        {
            throw;
        }
        catch (SynodException e) when (requestId is not null && IsWithoutAnswer(e))
        {
            // This attempt has changed nothing, but an earlier one with the same id may have.
            throw new SynodException(e.Message, e) { IsOutcomeUnknown = true };
        }

        static bool IsWithoutAnswer(SynodException e) =>
            e is { IsOutcomeUnknown: false, InnerException: not StateFullException } and not LockLostException;
    }

    public async Task<TResult> ReadAsync<T, TResult>(
        Func<T, TResult> read, bool linearizable, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(read);
        cancellationToken.ThrowIfCancellationRequested();
        using var span = StateTraces.Start(linearizable ? "read" : "local read", Requests.Name, typeof(TResult));
        try
        {
            if (!Upkeep.Started.IsCompleted && NeedsUpkeep(linearizable))
            {
                await AwaitStartAsync(cancellationToken).ConfigureAwait(false);
            }
            if (!linearizable && Requests.Replica is { } replica)
            {
                span?.SetTag(StateTraces.Attempts, 1);
                return read((T)(object)replica.ViewOf(replica.Rows));
            }
            var (result, view) = await Requests.ReadAsync<(TResult?, object?)>(
                each => each is ContractState typed ? (default, typed.ViewOf(typed.Rows)) : (read((T)each), null),
                linearizable, span, cancellationToken).ConfigureAwait(false);
            return view is null ? result! : read((T)view);
        }
        catch (Exception e) when (span.Fail(e))
        {
            throw;
        }
    }

    /// <summary>A local read works without a majority if the replica has the indexes and the catalogs.</summary>
    private bool NeedsUpkeep(bool linearizable)
    {
        if (_json is null)
        {
            return false;
        }
        return linearizable || Requests.Replica is not { } own
            || !Array.TrueForAll(own.Schema.Indexes, index => index.ExistsIn(own.Rows))
            || !Admission.IsRecorded(own.Schema.Tables, own.Rows);
    }

    /// <summary>Waits until the upkeep knows the members and has built the indexes, or knows why it cannot.</summary>
    /// <exception cref="SynodException">That takes too long.</exception>
    public async ValueTask AwaitStartAsync(CancellationToken cancellationToken)
    {
        if (Upkeep.Started.IsCompleted && _json is not null)
        {
            return;
        }
        if (Requests.Group is not { Fault: null })
        {
            throw new SynodException(Requests.ReasonOf(Failure.NotServing));
        }
        if (_json is null)
        {
            throw new InvalidOperationException($"The state machine {Requests.Name} is no ContractState.");
        }
        try
        {
            await Upkeep.Started.WaitAsync(Requests.Timeout, cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            var reason = Requests.ReasonOf(Failure.TimedOut);
            throw new SynodException(_hasIndexes ? $"{reason}; it may still be building its indexes" : reason);
        }
    }

    /// <summary>A transaction that only had to give way to another writer counts for no table.</summary>
    public void CountConflict(Transaction failed)
    {
        if (Requests.Replica?.Rows is { } rows && (failed.ChangedTableIn(rows)
            ?? (failed.HoldsIn(rows) ? null : failed.Writes.FirstOrDefault().Key.Table)) is { } table)
        {
            Conflicts.AddOrUpdate(table, 1, static (_, count) => count + 1);
        }
    }

    public SynodException Refusal(StateFullException full) => new(
        $"the state machine {Requests.Name} is full: {full.Message}. " + (full.IsOfIds
            ? $"Repeat the command later, or raise {nameof(SynodNodeOptions.RequestIdBytesMax)} on every member"
            : $"Remove rows, give every member more memory, or set {nameof(SynodNodeOptions.StateBytesMax)}"),
        full);
}
