using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Synod.Hosting;
using Synod.Node.Stores.Groups;
using Synod.Paxos;
using Synod.TypedState.Replication;
using Synod.TypedState.RequestIds;

namespace Synod.Typed;

/// <summary>The state machines of an application together: their place in the node, their health and metrics.</summary>
internal sealed class HostedStates(SynodNode node, ILogger log) : IAsyncDisposable
{
    /// <summary>A probe right after the start waits this long for the check of the rows.</summary>
    private static readonly TimeSpan CheckWithin = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<string, HostedState> _all = new(StringComparer.Ordinal);
    private Meter? _meter;

    public string? Warning => Typed.Where(static state => state.Upkeep.Warning is not null)
        .Select(static state => $"the state machine {state.Requests.Name}: {state.Upkeep.Warning}").FirstOrDefault();

    private IEnumerable<HostedState> Typed => _all.Values.Where(static state => state.IsTyped);

    public HostedState this[string name] => _all.GetOrAdd(name, each => new HostedState(node, each, log));

    /// <summary>Connects the state machines with each host that starts with the returned settings.</summary>
    public NodeHostOptions AddTo(NodeHostOptions host) => host with
    {
        Groups = [.. host.Groups.Select(g => node.Options.StateMachineTypes.ContainsKey(g.Name) ? AddTo(g) : g)],
        HttpApis =
        [
            hosted =>
            {
                Measure(hosted.Http.MeterScope);
                hosted.Checkup.StateProblem = () => ReportedProblems().FirstOrDefault();
                return host.HttpApis.Single()(hosted);
            },
        ],
    };

    /// <summary>Why this version cannot use a state, or does not know that yet; null if it can use all.</summary>
    public async Task<string?> ProblemAsync(CancellationToken cancellationToken)
    {
        // A new state machine has no leader until all voters have it, and must not hold up their deployment.
        foreach (var state in Typed.Where(static each => each.Requests.Group?.Status.Leader != NodeId.None))
        {
            var upkeep = state.Upkeep;
            await upkeep.Checked.WaitAsync(CheckWithin, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if ((upkeep.Checked.IsCompleted ? upkeep.Problem : "it checks its rows and indexes") is { } problem)
            {
                return $"the state machine {state.Requests.Name}: {problem}";
            }
        }
        return null;
    }

    public async ValueTask DisposeAsync()
    {
        Interlocked.Exchange(ref _meter, null)?.Dispose();
        foreach (var state in _all.Values)
        {
            await state.Upkeep.DisposeAsync().ConfigureAwait(false);
        }
    }

    private static Measurement<long> Of(HostedState state, string table, long value) =>
        new(value, new("state", state.Requests.Name), new("table", table));

    private IEnumerable<string> ReportedProblems() =>
        from state in Typed
        let problem = state.Upkeep.ProblemSummary
        where problem is not null
        select $"its application cannot use the state machine {state.Requests.Name}: {problem}";

    private GroupOptions AddTo(GroupOptions group)
    {
        var state = this[group.Name];
        return group with
        {
            Create = directory => state.Adopt(group.Create(directory)),
            UseMemory = !state.IsTyped ? null
                : share => (state.Upkeep.Share = share).Used = () => state.Requests.Replica?.Rows.Bytes ?? 0,
        };
    }

    private void Measure(object scope)
    {
        var meter = new Meter(new MeterOptions(StateTraces.Name) { Scope = scope });
        Interlocked.Exchange(ref _meter, meter)?.Dispose();
        meter.CreateObservableGauge(
            "synod_table_rows", () => Tables(static table => table.Rows.Count).Concat(Ids(each: 1)),
            description: "The rows of each table of a typed state.");
        meter.CreateObservableGauge(
            "synod_table_bytes", () => Tables(static table => table.Bytes).Concat(Ids(IdTable.BytesPerId)),
            description: "The memory of each table of a typed state, with its indexes.");
        meter.CreateObservableCounter(
            "synod_table_conflicts_total",
            () => Typed.SelectMany(static state => state.Conflicts.Select(each => Of(state, each.Key, each.Value))),
            description: "Transactions of this instance that ran again, by a table that had changed.");
    }

    private IEnumerable<Measurement<long>> Ids(int each) =>
        from state in Typed
        let ids = state.Requests.Replica?.Rows.Ids
        where ids is not null
        select Of(state, RowKey.Ids, ids.Count * each);

    private IEnumerable<Measurement<long>> Tables(Func<StoredTable, long> measure) =>
        from state in Typed
        from table in (state.Requests.Replica?.Rows ?? Rows.Empty).Tables
        where table.Key == RowKey.Answers || new RowKey(table.Key, "").IsOfApplication
        select Of(state, table.Key, measure(table.Value));
}
