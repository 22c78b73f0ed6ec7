using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Requests;
using Synod.KeyValue.Access;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Outcomes;

namespace Synod.KeyValue.Requests;

/// <summary>
/// Proposes a write only if the keys of this member let it end in time. Before the node has joined, the check waits for
/// a leader, as every other command does. If long writes are refused, it sees all acknowledged keys.
/// </summary>
/// <param name="node">The node that proposes.</param>
/// <param name="write">The write.</param>
/// <param name="leases">Null unless the node refuses long writes.</param>
internal sealed class WorkCheck(StateMachineNode node, WriteRequest write, LeaseAdmission? leases)
    : QueryRequest(linearizable: leases is not null || !node.Status.Serving)
{
    /// <summary>Every member answers it with <see cref="StoreError.RequestTooLarge"/>, and changes nothing.</summary>
    private static readonly byte[] s_tooLarge =
        new AccessChange(AccessAction.DeleteRole) { Role = new('-', AccessRules.NameCharactersMax + 1) }.ToCommand();

    public override void Run(IStateMachine state)
    {
        var store = (OrderedStore)state;
        var error = store.CheckWork(write.Command.Span, out var attached);
        if (error == StoreError.None)
        {
            store.ReadNeededValues(write.Command.Span); // Damage fails this check, and with it the write.
        }
        if (error != StoreError.None && write.Client is not null)
        {
            node.Submit(new NumberedRefusal(write, error) { Client = write.Client });
        }
        else if (error != StoreError.None)
        {
            write.Applied(new ErrorOutcome(store.CurrentRevision, error), store);
        }
        else if ((leases is null ? write : leases.TryAdmit(write, attached, store.WeightOfLease)) is { } admitted)
        {
            node.Submit(admitted);
        }
        else
        {
            write.Fail(Failure.TooManyRequests); // Open writes have the rest of the lease's room, and can fail.
        }
    }

    public override void Fail(Failure failure) => write.Fail(failure);

    /// <summary>
    /// Takes the number of a refused write in the log. Otherwise another attempt of that write could run before or
    /// after the refusal. If one has run, the client gets its outcome.
    /// </summary>
    private sealed class NumberedRefusal(WriteRequest write, StoreError error) : CommandRequest(s_tooLarge)
    {
        public override void Applied(Outcome outcome, IStateMachine state) => write.Applied(
            StoreOutcome.FromBytes(outcome.ToBytes()) is ErrorOutcome { Error: StoreError.RequestTooLarge } refusal
                ? new ErrorOutcome(refusal.Revision, error) : outcome,
            state);

        public override void Fail(Failure failure) => write.Fail(failure);
    }
}
