using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Requests;
using Synod.KeyValue;
using Synod.KeyValue.Access;
using Synod.KeyValue.Requests;

namespace Synod.Hosting.Serving;

/// <summary>The end of a request to a store.</summary>
/// <param name="Value">The result; the default after a failure.</param>
/// <param name="Failure">Why there is no result, or null.</param>
internal readonly record struct NodeAnswer<T>(T Value, Failure? Failure);

/// <summary>
/// Requests to a store that can be awaited. Their functions run on the apply actor, and the caller continues on the
/// thread pool. Each call allocates a task, so the most frequent requests have classes of their own.
/// </summary>
internal static class NodeCalls
{
    /// <summary>Reads the keys, if the caller has the role root or <paramref name="isAllowed"/> agrees.</summary>
    public static Task<NodeAnswer<T>> ReadAsync<T>(
        this INode node, Caller caller, bool linearizable, Func<Rights, OrderedStore, bool> isAllowed,
        Func<OrderedStore, T> read) =>
        RunAsync<T>(ended => node.Submit(new KeysRead<T>(linearizable, isAllowed, read, ended) { Caller = caller }));

    /// <summary>Changes the keys. After a retry in a client session, the outcome is only its bytes.</summary>
    public static Task<NodeAnswer<Outcome>> WriteAsync(
        this INode node, Caller caller, ReadOnlyMemory<byte> command, ClientCommandId? client = null) =>
        RunAsync<Outcome>(ended => node.Submit(new KeysWrite(command, ended) { Caller = caller, Client = client }));

    /// <summary>Reads the state machine of a group. It checks no rights.</summary>
    public static Task<NodeAnswer<T>> QueryAsync<T>(
        this StateMachineNode node, bool linearizable, Func<IStateMachine, T> read) =>
        RunAsync<T>(ended => node.Submit(new GroupQuery<T>(linearizable, read, ended)));

    /// <summary>Runs a command in a group. It checks no rights.</summary>
    public static Task<NodeAnswer<Outcome>> ExecuteAsync(this StateMachineNode node, ReadOnlyMemory<byte> command) =>
        RunAsync<Outcome>(ended => node.Submit(new GroupCommand(command, ended)));

    /// <summary>Checks whether the caller may renew a lease. It does not wait for a long command.</summary>
    internal static async Task<Failure?> AuthorizeRenewalAsync(this INode node, Caller caller, long lease) =>
        (await RunAsync<bool>(ended => node.Submit(new RenewalCheck(lease, ended) { Caller = caller }))
            .ConfigureAwait(false)).Failure;

    private static Task<NodeAnswer<T>> RunAsync<T>(Action<Ending<T>> submit)
    {
        var ended = new Ending<T>();
        submit(ended);
        return ended.Task;
    }

    private sealed class Ending<T>()
        : TaskCompletionSource<NodeAnswer<T>>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public void Done(T value) => TrySetResult(new(value, null));

        public void Fail(Failure failure) => TrySetResult(new(default!, failure));
    }

    private sealed class KeysRead<T>(
        bool linearizable, Func<Rights, OrderedStore, bool> isAllowed, Func<OrderedStore, T> read, Ending<T> ended)
        : ReadRequest(linearizable)
    {
        public override void Run(OrderedStore store) => ended.Done(read(store));

        public override void Fail(Failure failure) => ended.Fail(failure);

        protected override bool IsAllowed(Rights rights, OrderedStore store) => isAllowed(rights, store);
    }

    private sealed class RenewalCheck(long lease, Ending<bool> ended) : ReadRequest(linearizable: false)
    {
        public override void Run(OrderedStore store) => ended.Done(true);

        public override void Fail(Failure failure) => ended.Fail(failure);

        /// <summary>If the lease only loses keys, the verdict holds before the command or after it.</summary>
        internal override bool MayRunInPause(OrderedStore store) => !store.AttachesKeys;

        protected override bool IsAllowed(Rights rights, OrderedStore store) => rights.MayUseLease(lease, store);
    }

    private sealed class KeysWrite(ReadOnlyMemory<byte> command, Ending<Outcome> ended) : WriteRequest(command)
    {
        public override void Applied(Outcome outcome, OrderedStore store) => ended.Done(outcome);

        public override void Fail(Failure failure) => ended.Fail(failure);
    }

    private sealed class GroupQuery<T>(bool linearizable, Func<IStateMachine, T> read, Ending<T> ended)
        : QueryRequest(linearizable)
    {
        public override void Run(IStateMachine state) => ended.Done(read(state));

        public override void Fail(Failure failure) => ended.Fail(failure);
    }

    private sealed class GroupCommand(ReadOnlyMemory<byte> command, Ending<Outcome> ended) : CommandRequest(command)
    {
        public override void Applied(Outcome outcome, IStateMachine state) => ended.Done(outcome);

        public override void Fail(Failure failure) => ended.Fail(failure);
    }
}
