using Synod.Api.Etcd.Coordination;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using Synod.Api.Etcd.Streaming;
using Synod.Contracts;
using Synod.Hosting.Audit;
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

/// <summary>
/// A request for a range. The keys go from the store's memory directly into the response frame.
/// </summary>
internal sealed class RangeCall(byte[] message, bool linearizable, PooledBuffer answer, ApiIdentity identity)
    : ReadCall(linearizable, answer)
{
    private const int KeyValuesField = 2;
    private const int MoreField = 3;
    private const int CountField = 4;

    /// <inheritdoc/>
    public override AuditObject Subject => KvRequests.TryReadRange(message, out var query, out _)
        ? AuditObject.Of("key", query.Key).And("end", query.RangeEnd)
        : default;

    /// <inheritdoc/>
    protected override bool IsAllowed(Rights rights, OrderedStore store) =>
        KvRequests.TryReadRange(message, out var query, out _) && rights.MayRead(query.Key, query.RangeEnd);

    /// <inheritdoc/>
    protected override GrpcStatus Answer(OrderedStore store, PooledBuffer answer)
    {
        // The message was parsed before. Parsing it again is cheaper than keeping the parsed query.
        KvRequests.TryReadRange(message, out var query, out _);
        var frame = AnswerWriter.BeginFrame(answer);
        AnswerWriter.Header(answer, identity.Now, store.CurrentRevision);
        var sink = new AnswerKeys(answer, store, KeyValuesField, query.KeysOnly);
        var result = store.Range(query, ref sink);
        if (result.Error != StoreError.None)
        {
            return StoreErrors.StatusOf(result.Error);
        }
        ProtobufWriter.Field(answer, MoreField, result.More ? 1 : 0);
        ProtobufWriter.Field(answer, CountField, result.Count);
        AnswerWriter.EndFrame(answer, frame);
        return GrpcStatus.Ok;
    }
}
