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
        if (!_isPaused && Pauses is not null && store.LeaseCount > store.Slices.SortedItems)
        {
            return Pause(); // A long list first waits among the sorts. Otherwise each waiting call would keep its ids.
        }
        _ids ??= Begin(store, answer);
        if (_ids is null)
        {
            EndSlices();
            return new GrpcStatus(
                GrpcCode.FailedPrecondition,
                "etcdserver: too many leases and keys to check for --refuse-long-writes; list them as root");
        }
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

    private SlicedSort<long>? Begin(OrderedStore store, PooledBuffer answer)
    {
        if (store.LeaseIdsFor(store.Access.RightsOf(Caller)) is not { } ids)
        {
            return null;
        }
        _frame = AnswerWriter.BeginFrame(answer);
        AnswerWriter.Header(answer, identity.Now, store.CurrentRevision);
        return new(ids, Comparer<long>.Default, store.Slices.SortedItems);
    }

    private GrpcStatus Pause()
    {
        _isPaused = true;
        Pauses!.Pause(this, isSorting: true, wasResumed: _ids is not null);
        return GrpcStatus.Ok;
    }
}
