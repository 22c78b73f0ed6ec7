using Synod.Api.Etcd.Coordination;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using Synod.Contracts;
using Synod.KeyValue;
using Synod.KeyValue.Access;
using Synod.KeyValue.Outcomes;

namespace Synod.Api.Etcd.Services;

/// <summary>A request for a put, a deletion, a transaction or a compaction.</summary>
internal sealed class CommandCall(ReadOnlyMemory<byte> command, PooledBuffer answer, ApiIdentity identity)
    : WriteCall(command, answer)
{
    /// <inheritdoc/>
    protected override GrpcStatus Answer(Outcome outcome, OrderedStore store, PooledBuffer answer) =>
        KvAnswers.Write((StoreOutcome)outcome, store, answer, identity.Now);
}

/// <summary>A request for a transaction inside a <see cref="ResumedElections.Guard"/>.</summary>
internal sealed class GuardedTxnCall(ReadOnlyMemory<byte> command, PooledBuffer answer, ApiIdentity identity)
    : WriteCall(command, answer)
{
    /// <inheritdoc/>
    protected override GrpcStatus Answer(Outcome outcome, OrderedStore store, PooledBuffer answer) => outcome switch
    {
        ErrorOutcome { Uncopied: { } uncopied } => Answer(uncopied, store, answer),
        TxnOutcome { Succeeded: true } => ResumedElections.Refusal,
        TxnOutcome { Responses: [TxnOutcome own] } guard =>
            KvAnswers.Write(new TxnOutcome(guard.Revision, own.Succeeded, own.Responses), store, answer, identity.Now),
        _ => KvAnswers.Write((StoreOutcome)outcome, store, answer, identity.Now),
    };
}

/// <summary>A request for a transaction that only reads.</summary>
internal sealed class ReadTxnCall(
    ReadOnlyMemory<byte> command, bool linearizable, PooledBuffer answer, ApiIdentity identity)
    : ReadCall(linearizable, answer)
{
    /// <inheritdoc/>
    protected override bool IsAllowed(Rights rights, OrderedStore store) => rights.MayRun(command.Span, store);

    /// <inheritdoc/>
    protected override GrpcStatus Answer(OrderedStore store, PooledBuffer answer) =>
        KvAnswers.Write(store.ReadTransaction(command.Span), store, answer, identity.Now);
}
