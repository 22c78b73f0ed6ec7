using Synod.Api.Etcd.Coordination;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using Synod.Api.Etcd.Streaming;
using Synod.Contracts;
using Synod.Engine.Requests;
using Synod.KeyValue;
using Synod.KeyValue.Access;
using Synod.KeyValue.Outcomes;
using Synod.KeyValue.Requests;

namespace Synod.Api.Etcd.Services;

/// <summary>A request for a put, a deletion, a transaction or a compaction.</summary>
internal class CommandCall(ReadOnlyMemory<byte> command, PooledBuffer answer, ApiIdentity identity)
    : WriteCall(command, answer)
{
    internal override bool ReadsDeferredRanges => true;

    /// <inheritdoc/>
    protected override GrpcStatus Answer(Outcome outcome, OrderedStore store, PooledBuffer answer)
    {
        var fields = identity.Now;
        if (SlicedTxnAnswer.Of((StoreOutcome)outcome, store, answer, fields) is not { } rest)
        {
            return KvAnswers.Write((StoreOutcome)outcome, store, answer, fields);
        }
        IsPaused = true;
        Pauses!.Pause(new Ranges(this, rest), isSorting: false, wasResumed: false);
        return GrpcStatus.Ok;
    }

    /// <summary>Reads the long ranges of a transaction. It is done, so no failure may say otherwise.</summary>
    private sealed class Ranges(CommandCall call, SlicedTxnAnswer rest) : ReadRequest(linearizable: false)
    {
        public override void Run(OrderedStore store)
        {
            GrpcStatus? status;
            try
            {
                status = call.IsAbandoned || rest.IsRevoked ? EtcdErrors.DoneWithoutAnswer
                    : rest.TryFinish(this, call.Pauses!) ? GrpcStatus.Ok : null;
            }
            catch (Exception e) when (e is AnswerTooLargeException or OutOfMemoryException)
            {
                status = EtcdErrors.DoneWithoutAnswer;
            }
            if (status is { } last)
            {
                End(last);
            }
        }

        public override void Fail(Failure failure) => End(EtcdErrors.Of(Failure.AnswerFailed));

        /// <summary>The command has checked the rights.</summary>
        protected override bool IsAllowed(Rights rights, OrderedStore store) => true;

        private void End(GrpcStatus status)
        {
            rest.Dispose();
            call.End(status);
        }
    }
}

/// <summary>A request for a transaction inside a <see cref="ResumedElections.Guard"/>.</summary>
internal sealed class GuardedTxnCall(ReadOnlyMemory<byte> command, PooledBuffer answer, ApiIdentity identity)
    : CommandCall(command, answer, identity)
{
    /// <inheritdoc/>
    protected override GrpcStatus Answer(Outcome outcome, OrderedStore store, PooledBuffer answer) => outcome switch
    {
        ErrorOutcome { Uncopied: { } uncopied } => Answer(uncopied, store, answer),
        TxnOutcome { Succeeded: true } => ResumedElections.Refusal,
        TxnOutcome { Responses: [TxnOutcome own] } guard =>
            base.Answer(new TxnOutcome(guard.Revision, own.Succeeded, own.Responses), store, answer),
        _ => base.Answer(outcome, store, answer),
    };
}

/// <summary>A request for a transaction that only reads.</summary>
internal sealed class ReadTxnCall(
    ReadOnlyMemory<byte> command, bool linearizable, PooledBuffer answer, ApiIdentity identity)
    : ReadCall(linearizable, answer)
{
    private SlicedTxnAnswer? _rest;

    /// <inheritdoc/>
    protected override bool IsPaused => _rest is not null;

    /// <inheritdoc/>
    protected override bool IsAllowed(Rights rights, OrderedStore store) => rights.MayRun(command.Span, store);

    /// <inheritdoc/>
    protected override GrpcStatus Answer(OrderedStore store, PooledBuffer answer)
    {
        if (_rest is { IsRevoked: true })
        {
            EndSlices();
            answer.Clear();
        }
        if (_rest is null)
        {
            store.DefersNextRanges = Pauses is not null;
            var outcome = store.ReadTransaction(command.Span);
            if ((_rest = SlicedTxnAnswer.Of(outcome, store, answer, identity.Now)) is null)
            {
                return KvAnswers.Write(outcome, store, answer, identity.Now);
            }
        }
        if (IsAbandoned || _rest.TryFinish(this, Pauses!))
        {
            EndSlices();
        }
        return GrpcStatus.Ok;
    }

    /// <inheritdoc/>
    protected override void EndSlices()
    {
        _rest?.Dispose();
        _rest = null;
    }
}
