using System.Diagnostics;
using Synod.Client;
using Synod.Client.Hosting;
using Synod.Node.Stores.Registers;
using Synod.Node.Stores.Registers.Calls;
using Synod.Registers.Requests;
using Synod.Registers.Values;

namespace Synod.Leaderless;

/// <summary>Gives the calls that the simulator runs their public types, their checks and their metrics.</summary>
internal sealed class NodeRegisters : IRegisters
{
    private readonly ValueCalls _calls;
    private readonly RegisterUpdates _updates;
    private readonly CallResults _results;
    private readonly NodeLocks _locks;

    public NodeRegisters(SynodNode node)
    {
        _calls = new ValueCalls(new NodeCallHost(node));
        _updates = new RegisterUpdates(_calls);
        _results = new CallResults(node);
        _locks = new NodeLocks(new RegisterLocks(_calls, node.Options.TimeToLive), _results);
        var limits = new Registers.RegisterOptions();
        var timeout = node.Options.RequestTimeout;
        Store = new RegisterHostOptions
        {
            Function = ValueChanges.Instance,
            AwaitsVoters = true,
            Limits = timeout < limits.RequestTimeout ? limits with { RequestTimeout = timeout } : limits,
        };
    }

    public RegisterHostOptions Store { get; }

    public ILocks Locks => _locks;

    public async Task<Versioned<StoredValue>?> GetAsync(string key, CancellationToken cancellationToken = default)
    {
        var bytes = CallResults.Encode(key);
        var answer = await CallAsync(() => _calls.ReadAsync(bytes, cancellationToken)).ConfigureAwait(false);
        RequireDone(key, answer);
        return answer.Version == 0 ? null : new Versioned<StoredValue>(answer.Value, (long)answer.Version);
    }

    public async Task<Done> PutAsync(
        string key, StoredValue value, TimeSpan? timeToLive = null, CancellationToken cancellationToken = default) =>
        (await ChangeAsync(key, ValueOperation.Put, null, value, timeToLive, cancellationToken).ConfigureAwait(false))
            .EnsureDone();

    public Task<ChangeResult> CompareAndSetAsync(
        string key, long expectedVersion, StoredValue value, TimeSpan? timeToLive = null,
        CancellationToken cancellationToken = default) =>
        ChangeAsync(key, ValueOperation.Put, expectedVersion, value, timeToLive, cancellationToken);

    public Task<ChangeResult> DeleteAsync(
        string key, long? expectedVersion = null, CancellationToken cancellationToken = default) =>
        ChangeAsync(key, ValueOperation.Delete, expectedVersion, default, null, cancellationToken);

    public async Task<StoredValue> UpdateAsync(
        string key, Func<StoredValue?, StoredValue> update, TimeSpan? timeToLive = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(update);
        CallResults.Encode(key);
        RequirePositive(timeToLive);
        var answer = await CallAsync(() => _updates.UpdateAsync(key, Run, timeToLive, cancellationToken))
            .ConfigureAwait(false);
        RequireDone(key, answer);
        return answer.Value;

        ReadOnlyMemory<byte> Run(ReadOnlyMemory<byte>? value) =>
            update(value is { } present ? new StoredValue(present) : default(StoredValue?)).Bytes;
    }

    /// <summary>Releases all locks, and refuses further calls.</summary>
    public async Task CloseAsync()
    {
        await _locks.CloseAsync().ConfigureAwait(false);
        _calls.Close();
    }

    private static void RequirePositive(TimeSpan? timeToLive) =>
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(
            timeToLive ?? TimeSpan.MaxValue, TimeSpan.Zero, nameof(timeToLive));

    private void RequireDone(string key, ValueAnswer answer)
    {
        if (answer.Status != ValueStatus.Done)
        {
            throw _results.ErrorOf(key, answer);
        }
    }

    private async Task<ChangeResult> ChangeAsync(
        string key, ValueOperation operation, long? expectedVersion, StoredValue value, TimeSpan? timeToLive,
        CancellationToken cancellation)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(expectedVersion ?? 0, nameof(expectedVersion));
        RequirePositive(timeToLive);
        var bytes = CallResults.Encode(key);
        var change = new ValueChange(operation) { ExpectedVersion = (ulong?)expectedVersion, TimeToLive = timeToLive };
        var answer = await CallAsync(() => _calls.ChangeAsync(bytes, change, value.Bytes, cancellation))
            .ConfigureAwait(false);
        return _results.Of(key, answer);
    }

    private async Task<ValueAnswer> CallAsync(Func<Task<ValueAnswer>> call)
    {
        ObjectDisposedException.ThrowIf(_calls.IsClosed, typeof(SynodNode));
        using var activity = ClientMetrics.StartRequest();
        var began = Stopwatch.GetTimestamp();
        var answer = await NodeCallHost.WithoutContextAsync(call).ConfigureAwait(false);
        ClientMetrics.RecordRequest(began, answer.Status == ValueStatus.Done ? "done"
            : answer.Failure == RegisterFailure.Unknown ? "unknown" : "not_done");
        return answer;
    }
}
