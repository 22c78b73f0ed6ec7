using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using Synod.Api.Etcd.Streaming;
using Synod.Hosting.Audit;
using Synod.KeyValue;
using Synod.KeyValue.Access;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Versions;

namespace Synod.Api.Etcd.Services;

/// <summary>
/// A request for a range. The keys go from the store's memory directly into the response frame. A long read runs in
/// slices, which all see the revision of the first one.
/// </summary>
internal sealed class RangeCall(byte[] message, bool linearizable, PooledBuffer answer, ApiIdentity identity)
    : ReadCall(linearizable, answer)
{
    private const int KeyValuesField = 2;
    private const int MoreField = 3;
    private const int CountField = 4;

    private RangeScan? _rest;
    private VersionHold? _hold;
    private int _frame;

    /// <inheritdoc/>
    public override AuditObject Subject => KvRequests.TryReadRange(message, out var query, out _)
        ? CallAudit.SubjectOf(new(query.Key, query.RangeEnd))
        : default;

    /// <inheritdoc/>
    protected override bool IsPaused => _rest is not null;

    internal override bool MayRunInPause(OrderedStore store) => true;

    /// <inheritdoc/>
    protected override bool IsAllowed(Rights rights, OrderedStore store) =>
        KvRequests.TryReadRange(message, out var query, out _) && rights.MayRead(query.Key, query.RangeEnd);

    /// <inheritdoc/>
    protected override GrpcStatus Answer(OrderedStore store, PooledBuffer answer)
    {
        if (_hold is { IsRevoked: true })
        {
            // Writes need the space of the old versions, or a snapshot has replaced the store. The read begins again.
            EndSlices();
            answer.Clear();
        }
        // The message was parsed before. Parsing it again is cheaper than keeping the parsed query.
        KvRequests.TryReadRange(message, out var query, out _);
        var sink = new AnswerKeys(answer, store, KeyValuesField, query.KeysOnly, _hold);
        if (_rest is { } rest)
        {
            return IsAbandoned || rest.TryFinish(query, ref sink, store.Slices.StepsMax)
                ? Finish(rest.Result, answer) : Pause(store);
        }
        _frame = AnswerWriter.BeginFrame(answer);
        AnswerWriter.Header(answer, identity.Now, store.CurrentRevision);
        var result = store.Range(query, ref sink, Pauses?.FirstSteps(store) ?? long.MaxValue, out _rest);
        return _rest is null ? Finish(result, answer) : Pause(store);
    }

    /// <inheritdoc/>
    protected override void EndSlices()
    {
        _hold?.Release();
        (_rest, _hold) = (null, null);
    }

    private GrpcStatus Pause(OrderedStore store)
    {
        Pauses!.Pause(this, _rest!.IsSorting, wasResumed: _hold is not null);
        _hold ??= store.Holds.Take();
        return GrpcStatus.Ok;
    }

    private GrpcStatus Finish(RangeResult result, PooledBuffer answer)
    {
        EndSlices();
        if (result.Error != StoreError.None)
        {
            return StoreErrors.StatusOf(result.Error);
        }
        ProtobufWriter.Field(answer, MoreField, result.More ? 1 : 0);
        ProtobufWriter.Field(answer, CountField, result.Count);
        AnswerWriter.EndFrame(answer, _frame);
        return GrpcStatus.Ok;
    }
}
