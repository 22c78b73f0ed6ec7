using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Leases;
using Synod.Coordination;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Coordination;
using Synod.KeyValue.Outcomes;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Watches;

namespace Synod.Api.Etcd.Coordination;

/// <summary>The key of one client in an ownership queue.</summary>
/// <param name="Key">The prefix of the queue, followed by the lease in hexadecimal digits.</param>
/// <param name="CreateRevision">The revision that created the key: its position in the queue and its fencing
/// token.</param>
/// <param name="Lease">The lease of the key.</param>
/// <param name="Revision">The store's revision when the key was last read.</param>
internal readonly record struct QueueEntry(ReadOnlyMemory<byte> Key, long CreateRevision, long Lease, long Revision)
{
    /// <summary>Whether this call has created the key. Otherwise it has found the key in the queue.</summary>
    public bool IsCreator { get; init; }
}

/// <summary>
/// The algorithm behind locks and elections. Each client creates a key with a lease below a common prefix. The oldest
/// key is the owner. Every other client waits only for the deletion of the key before its own, so that a release wakes
/// one client (Hunt et al. 2010, "ZooKeeper", §2.4, locks without herd effect). Keys and order are the same as in
/// etcd's client libraries, which can use the same queue.
/// </summary>
/// <remarks>
/// Calls with the same lease share one key, for example a call that has timed out and its retry. The mutex and the
/// election of etcd's libraries share it too. The cleanup of one call must not remove a key that the others rely on. So
/// only the call that has created a key deletes it, and only while it waits: see <see cref="QueueCleanup"/>. Another
/// call that loses the key in this way enters the queue again.
/// </remarks>
internal sealed class OwnershipQueue(StoreAccess access, WaiterLeases waiters, TimeProvider time)
{
    /// <summary>The time to live of a lease that is created because the request has none.</summary>
    public const long OwnLeaseTtlSeconds = 60;

    /// <summary>The store, with the rights of the caller.</summary>
    public StoreAccess Store => access;

    /// <summary>
    /// Joins the queue of a name and waits until its key is the oldest. If the wait fails or is cancelled, the key is
    /// deleted, unless another request may rely on it.
    /// </summary>
    /// <param name="name">The name of the lock or election.</param>
    /// <param name="lease">The lease, or 0 to create one. See <see cref="WaiterLease"/>.</param>
    /// <param name="value">The value of the key. An existing key gets it at the end of the wait.</param>
    /// <param name="lost">The status if the key is deleted during the wait, for example because its lease
    /// expired.</param>
    /// <param name="cancelled">Ends the wait.</param>
    public async Task<QueueEntry> AcquireAsync(
        ReadOnlyMemory<byte> name, long lease, ReadOnlyMemory<byte> value, GrpcStatus lost, CancellationToken cancelled)
    {
        cancelled.ThrowIfCancellationRequested(); // A key of a free name would be the owner at once, and would stay.
        var isOwn = lease == 0;
        if (isOwn)
        {
            lease = LeaseService.NewId();
            var own = lease;
            await access.WriteAsync<LeaseGrantOutcome>(
                writer => writer.LeaseGrant(new LeaseGrant(own, OwnLeaseTtlSeconds))).ConfigureAwait(false);
        }
        while (true)
        {
            var mine = await EnqueueAsync(name, lease, value).ConfigureAwait(false);
            try
            {
                if (await WaitAsync(name, mine, cancelled).ConfigureAwait(false) is { } owner
                    && await ConfirmAsync(mine, owner, value).ConfigureAwait(false) is { } revision)
                {
                    return mine with { Revision = revision };
                }
                if (mine.IsCreator)
                {
                    throw new CallRefusedException(lost);
                }
                cancelled.ThrowIfCancellationRequested();
            }
            catch (Exception e) when (e is OperationCanceledException or CallRefusedException)
            {
                await TryLeaveAsync(name, mine, isOwn).ConfigureAwait(false);
                throw;
            }
        }
    }

    /// <summary>Changes the value of a key.</summary>
    /// <returns>The outcome. It has not succeeded if the key was deleted, even if it was created again.</returns>
    public Task<TxnOutcome> PutAsync(QueueEntry entry, ReadOnlyMemory<byte> value) =>
        access.WriteAsync<TxnOutcome>(writer =>
        {
            writer.Txn(new TxnShape(1, 1, 0));
            writer.Compare(LockQueue.Fence(entry.Key.Span, entry.CreateRevision));
            writer.Put(new PutOperation
            {
                Key = entry.Key.Span,
                Value = value.Span,
                Lease = entry.Lease,
                // With no lease, other clients would take the key for data and elect a second leader.
                KeepLease = entry is { CreateRevision: not 0, Lease: 0 },
            });
        });

    /// <summary>Deletes a key, unless it was deleted and created again.</summary>
    public Task<TxnOutcome> RemoveAsync(QueueEntry entry) => access.WriteAsync<TxnOutcome>(writer =>
    {
        writer.Txn(new TxnShape(1, 1, 0));
        writer.Compare(LockQueue.Fence(entry.Key.Span, entry.CreateRevision));
        writer.DeleteRange(new DeleteOperation { Key = entry.Key.Span });
    });

    /// <summary>Reads the oldest key of a queue, which is the owner, and the store's revision.</summary>
    public Task<(StoredKeyValue? Owner, long Revision)> OwnerAsync(
        ReadOnlyMemory<byte> name, CancellationToken cancelled) =>
        access.ReadAsync(
            (rights, _) => rights.MayWatch(LockQueue.RangeOf(name.Span)),
            store => (LockQueue.OldestKey(store, name.Span), store.CurrentRevision), cancelled);

    /// <summary>Waits until a key of a queue changes after a revision.</summary>
    public Task WaitForChangeAsync(ReadOnlyMemory<byte> name, long revision, CancellationToken cancelled) =>
        access.WaitForChangeAsync([LockQueue.RangeOf(name.Span)], revision + 1, deletesOnly: false, time, cancelled);

    private async Task<QueueEntry> EnqueueAsync(ReadOnlyMemory<byte> name, long lease, ReadOnlyMemory<byte> value)
    {
        var key = QueueKeys.KeyOf(name.Span, lease);
        var outcome = await access.WriteAsync<TxnOutcome>(writer =>
        {
            writer.Txn(new TxnShape(1, 1, 1));
            writer.Compare(LockQueue.Fence(key, 0));
            writer.Put(new PutOperation { Key = key, Value = value.Span, Lease = lease });
            writer.Range(new RangeQuery { Key = key });
        }).ConfigureAwait(false);
        if (outcome.Succeeded)
        {
            return new QueueEntry(key, outcome.Revision, lease, outcome.Revision) { IsCreator = true };
        }
        var existing = ((RangeOutcome)outcome.Responses[0]).KeyValues[0];
        if (!QueueKeys.IsCandidate(key.AsSpan(name.Length + 1), existing.Lease))
        {
            // Other clients have ignored the key, so one of them can hold the name already.
            throw new CallRefusedException(new(GrpcCode.FailedPrecondition, QueueKeys.DataRefusal));
        }
        if (QueueKeys.IsMark(existing.Value.Span))
        {
            // The caller would wait only for older keys, but later ones can hold the name already.
            throw new CallRefusedException(
                new(GrpcCode.FailedPrecondition, "the lease has the lock in another mode; unlock it first"));
        }
        return new QueueEntry(key, existing.CreateRevision, lease, outcome.Revision);
    }

    /// <summary>Gives the owner's key the value of the call.</summary>
    /// <returns>The revision of the store, or null if the key is gone.</returns>
    private async Task<long?> ConfirmAsync(QueueEntry mine, QueuePosition owner, ReadOnlyMemory<byte> value)
    {
        if (mine.IsCreator || owner.Own!.Value.Span.SequenceEqual(value.Span))
        {
            return owner.Revision;
        }
        var outcome = await PutAsync(mine, value).ConfigureAwait(false);
        return outcome.Succeeded ? outcome.Revision : null;
    }

    /// <summary>Waits until no key is older than the caller's. Returns null if that key is deleted.</summary>
    private async Task<QueuePosition?> WaitAsync(
        ReadOnlyMemory<byte> name, QueueEntry mine, CancellationToken cancelled)
    {
        var isRenewed = false;
        try
        {
            // This node has just applied the caller's write, so its state includes all that preceded the call. After a
            // wait it can be far behind, and would miss that the caller's lease has expired.
            for (var hasWaited = false; ; hasWaited = true)
            {
                var position = await PositionAsync(name, mine, asksQuorum: hasWaited, cancelled).ConfigureAwait(false);
                cancelled.ThrowIfCancellationRequested(); // The read can have ended before the wait for it began.
                if (position.Own is null)
                {
                    return null;
                }
                if (position.Before is not { } before)
                {
                    return position;
                }
                if (!isRenewed)
                {
                    waiters.Add(access, mine);
                    isRenewed = true;
                }
                await access.WaitForChangeAsync(
                    [WatchRange.Single(before.Key), WatchRange.Single(mine.Key)], position.Revision + 1,
                    deletesOnly: true, time, cancelled).ConfigureAwait(false);
            }
        }
        finally
        {
            if (isRenewed)
            {
                waiters.Remove(access, mine);
            }
        }
    }

    private async Task TryLeaveAsync(ReadOnlyMemory<byte> name, QueueEntry mine, bool isOwnLease)
    {
        try
        {
            if (isOwnLease)
            {
                // No client has learnt this lease, so none can hold the name with its key.
                await access.WriteAsync<LeaseRevokeOutcome>(writer => writer.LeaseRevoke(mine.Lease))
                    .ConfigureAwait(false);
            }
            else if (mine.IsCreator)
            {
                await QueueCleanup.RemoveIfWaitingAsync(access, name, mine).ConfigureAwait(false);
            }
        }
        catch (CallRefusedException)
        {
            // The key is deleted when its lease expires, because the lease is no longer renewed.
        }
    }

    private Task<QueuePosition> PositionAsync(
        ReadOnlyMemory<byte> name, QueueEntry mine, bool asksQuorum, CancellationToken cancelled) =>
        access.ReadAsync(
            (rights, _) => rights.MayWatch(LockQueue.RangeOf(name.Span)),
            store => QueuePosition.Of(store, name.Span, mine), cancelled, asksQuorum);
}
