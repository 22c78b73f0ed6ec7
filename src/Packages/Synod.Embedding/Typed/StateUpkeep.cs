using System.Diagnostics;
using Synod.Client;
using Synod.Contracts.Typed;
using Synod.Hosting;
using Synod.Node.Limits;
using Synod.TypedState.Catalogs;
using Synod.TypedState.Commands;
using Synod.TypedState.Indexes;
using Synod.TypedState.Replication;
using Synod.TypedState.RequestIds;
using Synod.TypedState.Versions;

namespace Synod.Typed;

/// <summary>Runs the steps of the <see cref="Upkeep"/> when they are due, and knows the health of the state.</summary>
internal sealed class StateUpkeep(HostedState state, SynodNode node) : IAsyncDisposable
{
    /// <summary>An index that cannot be built takes at most this part of the time.</summary>
    private const int PausePerFailure = 10;

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan FirstTick = TimeSpan.FromMilliseconds(5);

    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(30);

    /// <summary>How long the first commands wait for members that start together with this one.</summary>
    private static readonly TimeSpan OthersWithin = TimeSpan.FromSeconds(1);

    /// <summary>How long a member waits for the leader to store the next converted rows.</summary>
    private static readonly TimeSpan ConversionsWithin = TimeSpan.FromSeconds(2);

    /// <summary>Building an index can take long, so it has no timeout and does not hold up the commands.</summary>
    private readonly TypedWriter _writer = new(state, state.Requests.CommitAsync, Timeout.InfiniteTimeSpan);
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _checked = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly MemberView _view = new();
    private readonly RowCheck _rows = new();
    private readonly Lock _gate = new();
    private Task? _running;

    /// <summary>All that the last registration has depended on. It is repeated only after a change.</summary>
    private (RowTree, RowTree, string, long, IdRules?) _registered;
    private long _membersKnownAt;
    private volatile WriterRules? _rules;
    private volatile Obstacle? _problem;
    private volatile string? _refusal;
    private volatile string? _warning;
    private string? _warningKind;

    /// <inheritdoc cref="Registration.Delay"/>
    private string? _delay;

    /// <summary>Why the last pass could not store the converted rows, or null.</summary>
    private string? _unconverted;

    /// <summary>Completes when the members are known, and the indexes are built or cannot be.</summary>
    public Task Started => _started.Task;

    /// <summary>Completes when all rows were checked once.</summary>
    public Task Checked => _checked.Task;

    public IdUpkeep Ids { get; } = new(node);

    /// <summary>Those of the last pass, with the present state of the gate.</summary>
    public WriterRules Rules => (_rules ?? new() { Ids = Ids.OwnRules(Share) }) with { IsBeforeGate = !Ids.IsGateOpen };

    /// <summary>Why this version cannot use the rows; null if it can.</summary>
    public string? Problem => _problem?.Reason;

    /// <summary>Why the <see cref="Admission"/> has refused this version, which then serves no request.</summary>
    public string? Refusal => _refusal;

    /// <summary>The problem without keys and values, for users who may not read the rows.</summary>
    public string? ProblemSummary => _problem?.Summary;

    /// <summary>What will cause errors soon, or does so for a part of the requests.</summary>
    public string? Warning => _warning;

    /// <summary>The share of the node's memory; null before the start.</summary>
    public MemoryShare? Share { get; set; }

    private long OwnBytesMax => node.Options.StateBytesMax is > 0 and var set ? set : Share?.BytesMax ?? long.MaxValue;

    public void Start()
    {
        using var suppressed = ExecutionContext.SuppressFlow();
        lock (_gate)
        {
            _running ??= Task.Run(RunAsync);
        }
    }

    public async ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            _running ??= Task.CompletedTask;
        }
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
        _started.TrySetResult();
        state.Watches.Wake();
        _stopping.Dispose();
    }

    private static bool WritesOlderFormat(ContractState replica) =>
        replica.Schema.Formats.Any(format => format.WrittenVersionIn(replica.Rows) < format.Version);

    private async Task RunAsync()
    {
        while (!_stopping.IsCancellationRequested)
        {
            var (began, pause) = (Stopwatch.GetTimestamp(), TimeSpan.Zero);
            try
            {
                if (node.Host is { } host && state.Requests.Replica is not null)
                {
                    await PassAsync(host).ConfigureAwait(false);
                    if (Problem is not null || (_delay ?? _unconverted) is not null || _rows.Found is not null)
                    {
                        pause = PausePerFailure * Stopwatch.GetElapsedTime(began);
                    }
                }
            }
            catch (Exception e) when (e is SynodException or OperationCanceledException)
            {
                state.Log.UpkeepWaits(state.Requests.Name, e.Message); // The health check of the node has the cause.
                // A cluster can serve reads and refuse writes, so the requests must not wait for a step.
                _ = _membersKnownAt != 0 && _started.TrySetResult();
            }
#pragma warning disable CA1031 // The log and the health check get the exception, and the next pass tries again.
            catch (Exception e)
#pragma warning restore CA1031
            {
                _started.TrySetResult();
                Report(new("its upkeep has failed", $"its upkeep has failed: {e.Message}"), null);
            }
            pause = pause < PauseMax ? pause : PauseMax;
            state.Watches.Wake(); // A snapshot or a fault wakes no subscriber.
            await Task.Delay(pause + (Started.IsCompleted ? Tick : FirstTick), _stopping.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task PassAsync(NodeHost host)
    {
        var replica = Started.IsCompleted && state.Requests.Replica is { } own ? own : await state.Requests
            .ReadAsync(static each => (ContractState)each, true, null, _stopping.Token).ConfigureAwait(false);
        await _view.RefreshAsync(host, replica.Rows, _stopping.Token).ConfigureAwait(false);
        _membersKnownAt = _membersKnownAt == 0 ? Stopwatch.GetTimestamp() : _membersKnownAt;
        var mayWait = !Started.IsCompleted && Stopwatch.GetElapsedTime(_membersKnownAt) < OthersWithin;
        var others = InstanceShape.AllIn(replica.Rows).Where(each => each.Member != _view.Members.Self).ToList();
        _rules = new(others.Select(static each => each.Shape.BytesMax).Append(OwnBytesMax).Min())
        {
            Ids = others.Aggregate(Ids.OwnRules(Share), static (rules, other) => rules.And(other.Shape.Ids)),
        };
        var problem = await RegisterAsync(replica.Rows).ConfigureAwait(false);
        replica.PreparedIndexes.Prepare(replica.Rows, Rules.BytesMax);
        foreach (var index in problem is null ? replica.Schema.Indexes : [])
        {
            var failure = await FinishAsync(Upkeep.Build(index), index.Title).ConfigureAwait(false);
            // A later row can break the index of all running instances at once. The warnings report that.
            if (!Checked.IsCompleted || Problem is not null || !index.ExistsIn(replica.Rows))
            {
                problem = failure is null ? problem : new($"it cannot build {index.Title}", failure);
            }
        }
        replica = state.Requests.Replica ?? replica;
        if (replica.DirectoryFormat is { } directoryFormat)
        {
            host.Store.Membership.RequestFormat(directoryFormat);
        }
        if (mayWait && WritesOlderFormat(replica)
            && _view.Members.All.Except(replica.Rows.Of(RowKey.Instances).Keys).Any())
        {
            return; // In a new cluster, a value could otherwise be refused for a version that never ran.
        }
        _started.TrySetResult();
        if (problem is null)
        {
            // The first check ends afterwards, so a rolling deployment waits for it.
            await AwaitConversionsOfLeaderAsync().ConfigureAwait(false);
            _unconverted = await FinishAsync(Upkeep.StoreConversions(), "storing the converted rows")
                .ConfigureAwait(false);
        }
        var unreadable = problem is null ? _rows.Run(replica, _stopping.Token) : null;
        problem = unreadable is { IsFatal: true }
            ? new($"it cannot read a stored row of {unreadable.Table}", unreadable.Reason)
            : problem;
        var delay = _delay ?? _unconverted;
        Report(problem, problem is null ? StateWarnings.FirstOf(replica, Rules, unreadable, delay) : null);
        await ExpireAsync(Refusal is null ? replica.Schema.Indexes : []).ConfigureAwait(false);
        if (Ids.VoteFor(replica.Rows, _view.Members, Rules.Ids) is { } vote
            && await FinishAsync(vote, "the clock of the request ids").ConfigureAwait(false) is { } reason)
        {
            state.Log.UpkeepWaits(state.Requests.Name, reason);
        }
    }

    /// <summary>Otherwise all members would convert the same rows, and all but one would have a conflict.</summary>
    private async Task AwaitConversionsOfLeaderAsync()
    {
        (string Format, string Key)? awaited = null;
        var since = 0L;
        while (_unconverted is null && state.Requests.Group?.Status is { } status && status.Leader != status.Self
            && state.Requests.Replica is { } replica
            && Upkeep.FirstUnconverted(replica, replica.Rows) is var (format, key))
        {
            if (awaited != (format.Name, key))
            {
                awaited = (format.Name, key);
                since = Stopwatch.GetTimestamp();
            }
            else if (Stopwatch.GetElapsedTime(since) > ConversionsWithin)
            {
                return;
            }
            await Task.Delay(Tick, _stopping.Token).ConfigureAwait(false);
        }
    }

    private async Task<Obstacle?> RegisterAsync(Rows rows)
    {
        var (members, bytesMax) = (_view.Members, OwnBytesMax);
        var names = $"{string.Join(' ', members.All)}, {rows.Of(RowKey.Instances).Keys.Any(members.HasLeft)}";
        var ids = Ids.IsGateOpen ? Ids.OwnRules(Share) : null;
        var inputs = (rows.Of(RowKey.Instances), rows.Of(RowKey.Indexes), names, bytesMax, ids);
        if (inputs == _registered)
        {
            return null;
        }
        var registration = new Registration(members, bytesMax, ids);
        var failure = await FinishAsync(registration.Step, "its registration").ConfigureAwait(false);
        _refusal = registration.Refusal is { } reason ? $"the cluster refuses this version: {reason}" : null;
        _delay = registration.Delay;
        _registered = (_refusal ?? _delay ?? failure) is null ? inputs : default;
        if (_refusal is { } refusal)
        {
            return new("the cluster refuses its version", refusal);
        }
        return failure is null ? null : new("it cannot register its version", failure);
    }

    /// <summary>It fails only for reasons that the problem or the warning of the state already has.</summary>
    private async Task ExpireAsync(DeclaredIndex[] indexes)
    {
        var removals = indexes.Where(static index => index.Definition.Kind == IndexKind.Expiry)
            .Select(index => Upkeep.Expire(index, _view.Members));
        foreach (var step in removals.Prepend(Upkeep.ReportTime(_view.Members, node.Options.Time.GetUtcNow())))
        {
            if (await FinishAsync(step, "the expiry of rows").ConfigureAwait(false) is { } reason)
            {
                state.Log.UpkeepWaits(state.Requests.Name, reason);
            }
        }
    }

    /// <summary>Repeats a step while it is due.</summary>
    /// <returns>Why the rows do not allow it; null if it is done.</returns>
    /// <exception cref="SynodException">The cluster does not answer.</exception>
    private async Task<string?> FinishAsync(Upkeep.Step step, string title)
    {
        try
        {
            while ((state.Requests.Replica ?? throw new SynodException("it has stopped")) is var replica
                && step.IsDue(replica, replica.Rows))
            {
                await _writer.ExecuteAsync(step, null, _stopping.Token).ConfigureAwait(false);
            }
            return null;
        }
        catch (Exception e) when (e is not (SynodException or OperationCanceledException)
            || e.InnerException is StateFullException || state.Requests.Group?.Status.NoSpace is not null)
        {
            return $"{title} has failed: {e.Message}";
        }
    }

    private void Report(Obstacle? problem, (string Kind, string Text)? warning)
    {
        if (problem is not null && problem != _problem)
        {
            state.Log.StateHasProblem(state.Requests.Name, problem.Reason);
        }
        if (warning is var (kind, text) && kind != _warningKind)
        {
            state.Log.StateNeedsAttention(state.Requests.Name, text);
        }
        (_problem, _warning, _warningKind) = (problem, warning?.Text, warning?.Kind);
        _checked.TrySetResult();
    }

    private sealed record Obstacle(string Summary, string Reason);
}
