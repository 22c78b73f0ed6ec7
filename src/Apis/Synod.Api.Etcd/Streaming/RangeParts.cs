using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using Synod.Api.Etcd.Services;
using Synod.Hosting.Audit;
using Synod.KeyValue;
using Synod.KeyValue.Access;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Versions;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Streaming;

/// <summary>
/// Reads a range at one revision as the messages of <c>RangeStream</c>. Each message is one slice of the scan, so only
/// that slice takes memory. As in etcd, only the last message has the header and the count.
/// </summary>
/// <param name="request">A valid <c>RangeRequest</c> that is not sorted.</param>
/// <param name="linearizable">Whether a quorum must confirm the revision.</param>
/// <param name="identity">The fields of the header.</param>
internal sealed class RangeParts(byte[] request, bool linearizable, ApiIdentity identity) : IDisposable
{
    /// <summary>A message ends with the first key above this length.</summary>
    public const int MessageBytes = 256 * 1024;

    private const int BytesPerStep = 64;
    private const int StepsMax = MessageBytes / BytesPerStep;

    private RangeScan? _rest;

    /// <summary>Keeps the versions of the revision from the end of the first slice on.</summary>
    private VersionHold? _hold;

    /// <summary>Whether a slice has failed after the scan had passed some of its keys.</summary>
    private bool _hasLostKeys;

    public bool HasEnded { get; private set; }

    public AuditObject Subject => CallAudit.SubjectOf(new(Query.Key, Query.RangeEnd));

    private RangeQuery Query
    {
        get
        {
            KvRequests.TryReadRange(request, out var query, out _);
            return query;
        }
    }

    /// <summary>A call that writes the next message. It writes nothing if its slice has only deleted keys.</summary>
    public IStoreCall Next(PooledBuffer answer) => new Slice(this, linearizable && _rest is null, answer);

    /// <summary>The last call must have ended.</summary>
    public void Dispose() => _hold?.Release();

    private GrpcStatus WriteMessage(OrderedStore store, PooledBuffer answer)
    {
        if (_hasLostKeys)
        {
            return EtcdErrors.TooManyRequests;
        }
        if (_hold is { IsRevoked: true })
        {
            return StoreErrors.StatusOf(StoreError.Compacted);
        }
        var frame = AnswerWriter.BeginFrame(answer);
        var response = LargeOutcomes.Begin(answer, RangeStreamResponse.RangeResponseFieldNumber);
        var emptyLength = answer.TotalLength;
        if (Read(store, answer) is { } result)
        {
            if (result.Error != StoreError.None)
            {
                return StoreErrors.StatusOf(result.Error);
            }
            AnswerWriter.Header(answer, identity.Now, result.Revision);
            ProtobufWriter.Field(answer, RangeResponse.MoreFieldNumber, result.More ? 1 : 0);
            ProtobufWriter.Field(answer, RangeResponse.CountFieldNumber, result.Count);
            HasEnded = true;
        }
        if (answer.TotalLength == emptyLength)
        {
            answer.Clear();
            return GrpcStatus.Ok;
        }
        LargeOutcomes.End(answer, response);
        AnswerWriter.EndFrame(answer, frame);
        return GrpcStatus.Ok;
    }

    /// <returns>The result after the last slice, and null before.</returns>
    private RangeResult? Read(OrderedStore store, PooledBuffer answer)
    {
        var query = Query;
        var sink = new WeighedKeys(store, new(answer, store, RangeResponse.KvsFieldNumber, query.KeysOnly, _hold));
        if (_rest is not null)
        {
            return _rest.TryFinish(query, ref sink, StepsMax) ? _rest.Result : null;
        }
        var result = store.Range(query, ref sink, StepsMax, out _rest);
        if (_rest is null)
        {
            return result;
        }
        _hold = store.Holds.Take();
        return null;
    }

    /// <summary>Counts the bytes of each key as steps, so that long values end a slice earlier.</summary>
    private readonly struct WeighedKeys(OrderedStore store, AnswerKeys keys) : IKeyValueSink
    {
        public void Take(in KeyValueView keyValue)
        {
            keys.Take(keyValue);
            store.CountSteps(KeyValueCodec.Length(keyValue) / BytesPerStep);
        }
    }

    private sealed class Slice(RangeParts parts, bool linearizable, PooledBuffer answer)
        : ReadCall(linearizable, answer)
    {
        internal override bool MayRunInPause(OrderedStore store) => true;

        protected override bool IsAllowed(Rights rights, OrderedStore store) =>
            rights.MayRead(parts.Query.Key, parts.Query.RangeEnd);

        protected override GrpcStatus Answer(OrderedStore store, PooledBuffer answer) =>
            parts.WriteMessage(store, answer);

        protected override void EndSlices() => parts._hasLostKeys = true;
    }
}
