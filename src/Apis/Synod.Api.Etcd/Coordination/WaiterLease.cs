using Synod.Api.Etcd.Leases;
using Synod.Coordination;
using Synod.KeyValue;
using Synod.KeyValue.Coordination;
using Synod.KeyValue.Leases;

namespace Synod.Api.Etcd.Coordination;

/// <summary>
/// Renews the lease of a waiting call, because a client with one thread cannot. An open call does not prove that its
/// client runs. So a lease that holds anything is left to the client, and the lock of a frozen holder ends.
/// </summary>
internal sealed class WaiterLease(StoreAccess access, LeaseRenewals renewals, TimeProvider time, QueueEntry waiter)
{
    /// <summary>The number of renewals within one time to live.</summary>
    private const int RenewalsPerTtl = 3;
    private const long RenewalSecondsMax = 24 * 3600;

    /// <summary>A lease with more keys counts as a holder, because each key costs a read of its queue.</summary>
    private const int WaitingKeysMax = 64;

    /// <summary>Runs until the lease ends. The caller notices that, because the store then deletes its key.</summary>
    public async Task KeepAliveAsync(CancellationToken done)
    {
        while (await RenewAsync(done).ConfigureAwait(false) is > 0 and var ttl)
        {
            var pause = TimeSpan.FromSeconds((double)Math.Min(ttl, RenewalSecondsMax) / RenewalsPerTtl);
            await Task.Delay(pause, time, done).ConfigureAwait(false);
        }
    }

    /// <returns>The time to live; 0 after the end of the lease, and the shortest one after a failure.</returns>
    private async Task<long> RenewAsync(CancellationToken done)
    {
        try
        {
            // The read asks a quorum, because a member that lags would miss a lock that the lease has got since.
            if (await access.ReadAsync(static (_, _) => true, TtlIfHolder, done).ConfigureAwait(false) is { } ttl)
            {
                return ttl;
            }
        }
        catch (CallRefusedException)
        {
            return LeaseLimits.TtlSecondsMin; // The next attempt may find a leader.
        }
        var renewal = await renewals.RenewAsync(waiter.Lease, access.Caller).ConfigureAwait(false);
        return renewal.Status.IsOk ? renewal.TtlSeconds : LeaseLimits.TtlSecondsMin;
    }

    private long? TtlIfHolder(OrderedStore store)
    {
        if (!store.TryGetLease(waiter.Lease, out var lease))
        {
            return null;
        }
        var onlyWaits = lease.Keys <= WaitingKeysMax && store.KeysOfLease(lease.Id).All(key => Waits(store, key.Span));
        return onlyWaits ? null : lease.TtlSeconds;
    }

    /// <summary>Any key outside a queue can be a lock too: many clients lock by creating a key.</summary>
    private bool Waits(OrderedStore store, ReadOnlySpan<byte> key)
    {
        if (key.SequenceEqual(waiter.Key.Span))
        {
            return true;
        }
        var slash = key.LastIndexOf((byte)'/');
        return slash >= 0 && QueueKeys.LeaseOf(key[(slash + 1)..]) == waiter.Lease
            && LockQueue.Find(store, key) is { } entry && !QueueKeys.IsMark(entry.Value.Span)
            && LockQueue.CandidatesBefore(store, key[..slash], entry.CreateRevision).Count > 0;
    }
}
