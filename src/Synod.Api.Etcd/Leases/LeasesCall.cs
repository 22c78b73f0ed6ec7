using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using Synod.Api.Etcd.Services;
using Synod.KeyValue;
using Synod.KeyValue.Reads;

namespace Synod.Api.Etcd.Leases;

/// <summary>A request for the list of leases. One step copies their ids, and slices sort and write them.</summary>
internal sealed class LeasesCall(PooledBuffer answer, ApiIdentity identity) : ReadCall(linearizable: true, answer)
{
    private const int LeasesField = 2;
    private const int IdField = 1;

    private SlicedSort<long>? _ids;
    private bool _isPaused;
    private int _frame;

    /// <inheritdoc/>
    protected override bool IsPaused => _isPaused;

    /// <inheritdoc/>
    protected override GrpcStatus Answer(OrderedStore store, PooledBuffer answer)
    {
        if (IsAbandoned)
        {
            EndSlices();
            return GrpcStatus.Ok;
        }
        if (!_isPaused && Pauses is not null && store.LeaseCount > SlicedSort<long>.SliceItems)
        {
            return Pause(); // A long list first waits among the sorts. Otherwise each waiting call would keep its ids.
        }
        _ids ??= Begin(store, answer);
        while (!_ids.TryFinish(id => Write(answer, id)))
        {
            if (Pauses is not null)
            {
                return Pause();
            }
        }
        EndSlices();
        AnswerWriter.EndFrame(answer, _frame);
        return GrpcStatus.Ok;
    }

    /// <inheritdoc/>
    protected override void EndSlices() => (_ids, _isPaused) = (null, false);

    private static void Write(PooledBuffer answer, long id)
    {
        ProtobufWriter.Header(answer, LeasesField, ProtobufWriter.SizeOfField(IdField, id));
        ProtobufWriter.Field(answer, IdField, id);
    }

    private SlicedSort<long> Begin(OrderedStore store, PooledBuffer answer)
    {
        _frame = AnswerWriter.BeginFrame(answer);
        AnswerWriter.Header(answer, identity.Now, store.CurrentRevision);
        var (ids, rights) = (store.LeaseIds(), store.Access.RightsOf(Caller));
        ids = rights.MayReadAll ? ids : Array.FindAll(ids, id => rights.MayListLease(id, store));
        return new(ids, Comparer<long>.Default);
    }

    private GrpcStatus Pause()
    {
        _isPaused = true;
        Pauses!.Pause(this, isSorting: true, wasResumed: _ids is not null);
        return GrpcStatus.Ok;
    }
}
