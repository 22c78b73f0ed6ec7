using Synod.Api.Etcd.Coordination;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using Synod.Api.Etcd.Streaming;
using Synod.Contracts;
using Synod.Engine.Requests;
using Synod.Hosting.Audit;
using Synod.KeyValue;
using Synod.KeyValue.Access;
using Synod.KeyValue.Apply;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Outcomes;
using Synod.KeyValue.Requests;
using Synod.KeyValue.Versions;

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

/// <summary>A request for a transaction that only reads. All its slices see the revision of the first one.</summary>
internal sealed class ReadTxnCall(
    ReadOnlyMemory<byte> command, bool linearizable, PooledBuffer answer, ApiIdentity identity)
    : ReadCall(linearizable, answer)
{
    private ComparisonScan? _comparisons;

    /// <summary>Keeps the versions from the first pause of the comparisons on.</summary>
    private VersionHold? _hold;
    private SlicedTxnAnswer? _rest;

    /// <inheritdoc/>
    public override AuditObject Subject => CallAudit.SubjectOf(CommandPeek.KeysOf(command.Span));

    /// <inheritdoc/>
    protected override bool IsPaused => _hold is not null || _rest is not null;

    /// <inheritdoc/>
    protected override bool IsAllowed(Rights rights, OrderedStore store) => rights.MayRun(command.Span, store);

    /// <inheritdoc/>
    protected override GrpcStatus Answer(OrderedStore store, PooledBuffer answer)
    {
        if (_hold is { IsRevoked: true } || _rest is { IsRevoked: true })
        {
            EndSlices();
            answer.Clear();
        }
        if (_rest is null && !IsAbandoned)
        {
            if (Compare(store) is not { } outcome)
            {
                return GrpcStatus.Ok;
            }
            if ((_rest = SlicedTxnAnswer.Of(outcome, store, answer, identity.Now, _hold)) is null)
            {
                EndSlices();
                return KvAnswers.Write(outcome, store, answer, identity.Now);
            }
        }
        if (IsAbandoned || _rest!.TryFinish(this, Pauses!))
        {
            EndSlices();
        }
        return GrpcStatus.Ok;
    }

    /// <inheritdoc/>
    protected override void EndSlices()
    {
        _rest?.Dispose();
        _hold?.Release();
        (_comparisons, _hold, _rest) = (null, null, null);
    }

    /// <summary>Runs a slice of the comparisons. Returns the outcome after the last one, and pauses before.</summary>
    private StoreOutcome? Compare(OrderedStore store)
    {
        if (Pauses is null)
        {
            return store.ReadTransaction(command.Span);
        }
        var steps = _hold is null ? Pauses.FirstSteps(store) : store.Slices.StepsMax;
        store.DefersNextRanges = true;
        var outcome = store.ReadTransaction(command.Span, _comparisons ??= store.BeginComparisons(), steps);
        if (outcome is null)
        {
            _hold ??= store.Holds.Take();
            Pauses.Pause(this, isSorting: false, wasResumed: false);
        }
        return outcome;
    }
}
