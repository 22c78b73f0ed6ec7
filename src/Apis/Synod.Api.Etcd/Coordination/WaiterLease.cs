using Synod.Api.Etcd.Leases;
using Synod.Coordination;
using Synod.KeyValue;
using Synod.KeyValue.Coordination;
using Synod.KeyValue.Leases;

namespace Synod.Api.Etcd.Coordination;

/// <summary>
/// Renews the lease of a waiting call, because a client with one thread cannot. An open call does not prove that its
/// client runs. So a lease that holds a lock is left to the client, and the lock of a frozen holder ends. Data does
/// not count, because it would otherwise end while its client waits.
/// </summary>
internal sealed class WaiterLease(StoreAccess access, LeaseRenewals renewals, TimeProvider time, QueueEntry waiter)
{
    /// <summary>The number of renewals within one time to live.</summary>
    private const int RenewalsPerTtl = 3;
    private const long RenewalSecondsMax = 24 * 3600;

    /// <summary>A lease in more queues counts as a holder, because each queue must be read.</summary>
    private const int PlacesMax = 64;

    /// <summary>A lease with more keys counts as a holder, because writes wait while its keys are listed.</summary>
    private const int KeysMax = 10_000;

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
        if (lease.Keys > KeysMax)
        {
            return lease.TtlSeconds;
        }
        var places = store.KeysOfLease(lease.Id).Where(key => IsOtherPlace(key.Span)).ToList();
        return places.Count > PlacesMax || places.Exists(key => Holds(store, key.Span)) ? lease.TtlSeconds : null;
    }

    private bool IsOtherPlace(ReadOnlySpan<byte> key) => !key.SequenceEqual(waiter.Key.Span)
        && key.LastIndexOf((byte)'/') is >= 0 and var slash && QueueKeys.IsCandidate(key[(slash + 1)..], waiter.Lease);

    private bool Holds(OrderedStore store, ReadOnlySpan<byte> key)
    {
        var slash = key.LastIndexOf((byte)'/');
        var ending = key[(slash + 1)..];
        var place = LockQueue.Find(store, key)!;
        var mark = QueueKeys.MarkOf(place.Value.Span, place.CreateRevision, place.ModRevision);
        var older = LockQueue.CandidatesBefore(
            store, key[..slash], place.CreateRevision, QueueKeys.IsShared(ending, waiter.Lease, mark));
        return older.Count < QueueKeys.HoldersMaxOf(ending, waiter.Lease, mark)
            && older.TrueForAll(each => older.Count < each.HoldersMax);
    }
}
