using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using Synod.Engine.Requests;
using Synod.Hosting.Serving;
using Synod.KeyValue;
using Synod.KeyValue.Access;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Outcomes;
using Synod.KeyValue.Watches;

namespace Synod.Api.Etcd.Coordination;

/// <summary>
/// Asynchronous access to the node for calls with several steps. Errors of the store keep their text but get the code
/// "unknown", as in etcd's lock and election services. Failures of the node keep their code.
/// </summary>
internal sealed class StoreAccess(INode node, Caller caller)
{
    public Caller Caller => caller;

    /// <summary>Whether all errors of the store keep their codes. Refusals of the caller always do.</summary>
    public bool KeepsCodes { get; init; }

    /// <summary>
    /// Proposes a command and waits until it is applied. It cannot be cancelled, because the caller needs the outcome
    /// to clean up.
    /// </summary>
    public async Task<TOutcome> WriteAsync<TOutcome>(Action<CommandWriter> operation)
        where TOutcome : StoreOutcome
    {
        var command = CommandWriter.Create(operation);
        var error = CommandValidation.Validate(command, CommandLimits.Default);
        if (error != StoreError.None)
        {
            throw Refused(error);
        }
        var outcome = ValueOf(await node.WriteAsync(caller, command).ConfigureAwait(false));
        return outcome switch
        {
            TOutcome wanted => wanted,
            ErrorOutcome refused => throw Refused(refused.Error),
            _ => throw new InvalidOperationException($"Unexpected outcome of a command: {outcome.GetType().Name}."),
        };
    }

    /// <summary>Runs a read, if the caller has the role root or is allowed.</summary>
    public async Task<T> ReadAsync<T>(
        Func<Rights, OrderedStore, bool> isAllowed, Func<OrderedStore, T> read, CancellationToken cancelled,
        bool asksQuorum = true)
    {
        var reading = node.ReadAsync(caller, linearizable: asksQuorum, isAllowed, read);
        return ValueOf(await reading.WaitAsync(cancelled).ConfigureAwait(false));
    }

    /// <summary>Waits until a key changes.</summary>
    /// <param name="ranges">The watched keys.</param>
    /// <param name="fromRevision">The first revision to watch.</param>
    /// <param name="deletesOnly">Whether to wait for a deletion only.</param>
    /// <param name="time">The clock.</param>
    /// <param name="cancelled">Ends the wait.</param>
    public async Task WaitForChangeAsync(
        IReadOnlyList<WatchRange> ranges, long fromRevision, bool deletesOnly, TimeProvider time,
        CancellationToken cancelled)
    {
        using var wait = new ChangeWait(node, time) { Caller = caller, IsForDeletesOnly = deletesOnly };
        if (await wait.RunAsync(ranges, fromRevision).WaitAsync(cancelled).ConfigureAwait(false) is { } failure)
        {
            throw new CallRefusedException(EtcdErrors.Of(failure));
        }
    }

    private CallRefusedException Refused(StoreError error) => new(
        KeepsCodes || error is StoreError.NotAllowed or StoreError.NotAuthenticated or StoreError.BadCredentials
            ? StoreErrors.StatusOf(error)
            : new GrpcStatus(GrpcCode.Unknown, StoreErrors.StatusOf(error).Message));

    private static T ValueOf<T>(NodeAnswer<T> answer) =>
        answer.Failure is { } failure ? throw new CallRefusedException(EtcdErrors.Of(failure)) : answer.Value;
}
