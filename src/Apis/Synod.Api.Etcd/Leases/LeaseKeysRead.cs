using Synod.Api.Etcd.Coordination;
using Synod.Api.Etcd.Protocol;
using Synod.Engine.Requests;
using Synod.KeyValue;
using Synod.KeyValue.Access;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Requests;
using Synod.KeyValue.Versions;

namespace Synod.Api.Etcd.Leases;

/// <summary>
/// Reads a lease with its keys. One step lists the numbers of their versions, and slices sort and copy the keys.
/// </summary>
internal sealed class LeaseKeysRead(long id, CancellationToken cancelled) : ReadRequest(linearizable: true)
{
    private readonly TaskCompletionSource<(LeaseView, List<byte[]>, long)> _end =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private (LeaseView Lease, List<byte[]> Keys, long Revision) _found;
    private SlicedSort<uint>? _versions;
    private VersionHold? _hold;
    private bool _hasWaited;

    public Task<(LeaseView Lease, List<byte[]> Keys, long Revision)> Answer => _end.Task;

    public override void Run(OrderedStore store)
    {
        if (cancelled.IsCancellationRequested)
        {
            EndSlices();
            _end.TrySetCanceled(cancelled);
            return;
        }
        if (_hold is { IsRevoked: true })
        {
            EndSlices(); // Writes need the space of the versions, or a snapshot has replaced the store.
        }
        if (_versions is null)
        {
            store.TryGetLease(id, out var lease);
            if (!_hasWaited && Pauses is not null && lease.Keys > store.Slices.SortedItems)
            {
                // A long list first waits among the sorts. Otherwise each waiting call would keep its numbers.
                _hasWaited = true;
                Pauses.Pause(this, isSorting: true, wasResumed: false);
                return;
            }
            (_found, _versions) = ((lease, [], store.CurrentRevision), store.VersionsOfLease(id));
        }
        while (!_versions.TryFinish(version => _found.Keys.Add(store.KeyOf(version, withoutValue: true).Key.ToArray())))
        {
            if (Pauses is not null)
            {
                _hold ??= store.Holds.Take();
                Pauses.Pause(this, isSorting: true, wasResumed: true);
                return;
            }
        }
        EndSlices();
        _end.TrySetResult(_found);
    }

    public override void Fail(Failure failure)
    {
        EndSlices();
        _end.TrySetException(new CallRefusedException(EtcdErrors.Of(failure)));
    }

    /// <summary>The check visits all keys, so the slices rely on the one in the step that has listed them.</summary>
    protected override bool IsAllowed(Rights rights, OrderedStore store) =>
        _hold is { IsRevoked: false } || rights.MayReadLease(id, store);

    private void EndSlices()
    {
        _hold?.Release();
        (_versions, _hold) = (null, null);
    }
}
