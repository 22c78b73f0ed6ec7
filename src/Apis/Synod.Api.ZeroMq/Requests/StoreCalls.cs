using Synod.Contracts;
using Synod.Engine.Requests;
using Synod.Hosting.Serving;
using Synod.KeyValue;
using Synod.KeyValue.Access;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Outcomes;
using Synod.KeyValue.Requests;
using Synod.KeyValue.Watches;

namespace Synod.Api.ZeroMq.Requests;

/// <summary>Sends requests to the node.</summary>
internal sealed class StoreCalls(KeyValueNode node, int requestBytesMax)
{
    private readonly CommandLimits _limits = CommandLimits.Default with { RequestBytesMax = requestBytesMax };

    public KeyValueNode Node => node;

    /// <summary>Proposes a change and answers the request with its outcome.</summary>
    public void Change(Request request, Action<CommandWriter> operation)
    {
        var command = CommandWriter.Create(operation);
        if (CommandValidation.Validate(command, _limits) is not StoreError.None and var error)
        {
            request.Refuse(error);
            return;
        }
        node.Submit(new ChangeCall(command, request) { Client = request.Client, Caller = request.Caller });
    }

    /// <summary>Proposes a change of a request with several steps.</summary>
    /// <exception cref="RequestFailedException">The node could not end it.</exception>
    public async Task<StoreOutcome> ChangeAsync(Action<CommandWriter> operation, Caller caller, ClientCommandId? client)
    {
        var command = CommandWriter.Create(operation);
        if (CommandValidation.Validate(command, _limits) is not StoreError.None and var error)
        {
            return new ErrorOutcome(0, error);
        }
        return OutcomeOf(await ValueOfAsync(node.WriteAsync(caller, command, client)).ConfigureAwait(false))
            ?? throw new RequestFailedException(Failure.OutcomeForgotten);
    }

    /// <summary>Runs a linearizable read, which answers the request itself.</summary>
    public void Read(Request request, WatchRange keys, Action<OrderedStore> read) =>
        node.Submit(new ReadCall(keys, read, request) { Caller = request.Caller });

    /// <summary>Runs a linearizable read of a request with several steps.</summary>
    /// <exception cref="RequestFailedException">The node could not end it.</exception>
    public Task<T> ReadAsync<T>(Request request, WatchRange keys, Func<OrderedStore, T> read) =>
        ValueOfAsync(node.ReadAsync(request.Caller, linearizable: true, (rights, _) => rights.MayWatch(keys), read));

    /// <summary>
    /// Waits for a change of some keys after a revision, at most for a given time. The caller reads the keys again
    /// afterwards, so a wait that ends too early does no harm.
    /// </summary>
    public async Task WaitForChangeAsync(
        Caller caller, WatchRange range, long afterRevision, bool deletesOnly, TimeSpan timeout, TimeProvider time)
    {
        // If the node is too busy for this, the wait lasts its time. Otherwise the caller would send more reads.
        using var wait =
            new ChangeWait(node, time) { Caller = caller, IsForDeletesOnly = deletesOnly, IgnoresFailures = true };
        Task ended = wait.RunAsync([range], afterRevision + 1);
        await ended.WaitAsync(timeout, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static async Task<T> ValueOfAsync<T>(Task<NodeAnswer<T>> call) => await call.ConfigureAwait(false) switch
    {
        { Failure: { } failure } => throw new RequestFailedException(failure),
        var answer => answer.Value,
    };

    /// <summary>A retry gets the bytes of the first outcome.</summary>
    private static StoreOutcome? OutcomeOf(Outcome outcome) =>
        outcome as StoreOutcome ?? StoreOutcome.FromBytes(outcome.ToBytes());

    private sealed class ChangeCall(byte[] command, Request request) : WriteRequest(command)
    {
        public override void Applied(Outcome outcome, OrderedStore store)
        {
            if (OutcomeOf(outcome) is { } result)
            {
                request.Answer(result);
            }
            else
            {
                request.Fail(Failure.OutcomeForgotten);
            }
        }

        public override void Fail(Failure failure) => request.Fail(failure);
    }

    private sealed class ReadCall(WatchRange keys, Action<OrderedStore> read, Request request)
        : ReadRequest(linearizable: true)
    {
        protected override bool IsAllowed(Rights rights, OrderedStore store) => rights.MayWatch(keys);

        public override void Run(OrderedStore store) => read(store);

        public override void Fail(Failure failure) => request.Fail(failure);
    }
}

/// <summary>A step of a request failed.</summary>
internal sealed class RequestFailedException : Exception
{
    internal RequestFailedException(Failure failure)
        : base($"The node could not end the request: {failure}.") => Failure = failure;

    internal Failure Failure { get; }
}
