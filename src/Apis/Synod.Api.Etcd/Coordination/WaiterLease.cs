using System.Collections.Concurrent;
using Synod.Api.Etcd.Leases;
using Synod.Coordination;
using Synod.KeyValue;
using Synod.KeyValue.Coordination;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Watches;

namespace Synod.Api.Etcd.Coordination;

/// <summary>
/// Renews the lease of waiting calls, because a client with one thread cannot. An open call does not prove that its
/// client runs. So a lease that holds a lock is left to the client, and the lock of a frozen holder ends. Data does
/// not count, because it would otherwise end while its client waits.
/// </summary>
internal sealed class WaiterLease(StoreAccess access, LeaseRenewals renewals, TimeProvider time, long id)
    : IDisposable
{
    /// <summary>The number of renewals within one time to live.</summary>
    private const int RenewalsPerTtl = 3;
    private const long RenewalSecondsMax = 24 * 3600;

    /// <summary>A lease in more queues without a call here counts as a holder, because each must be read.</summary>
    private const int PlacesMax = 64;

    /// <summary>A lease with more keys counts as a holder, because writes wait while its keys are listed.</summary>
    private const int KeysMax = 10_000;

    private readonly CancellationTokenSource _done = new();

    /// <summary>The number of calls that wait with each key. Only <see cref="WaiterLeases"/> changes it.</summary>
    private readonly ConcurrentDictionary<ReadOnlyMemory<byte>, int> _waiting = new(1, 1, KeyComparer.Instance);

    public bool HasWaiters => !_waiting.IsEmpty;

    public void Add(ReadOnlyMemory<byte> key) => _waiting[key] = _waiting.GetValueOrDefault(key) + 1;

    public void Remove(ReadOnlyMemory<byte> key)
    {
        if (--_waiting[key] == 0)
        {
            _waiting.TryRemove(key, out _);
        }
    }

    /// <summary>Runs until it is disposed. After the end of the lease, its calls lose their keys and leave.</summary>
    public async Task KeepAliveAsync()
    {
        var done = _done.Token;
        while (true)
        {
            var ttl = Math.Clamp(
                await RenewAsync(done).ConfigureAwait(false), LeaseLimits.TtlSecondsMin, RenewalSecondsMax);
            await Task.Delay(TimeSpan.FromSeconds((double)ttl / RenewalsPerTtl), time, done).ConfigureAwait(false);
        }
    }

    public void Dispose()
    {
        _done.Cancel();
        _done.Dispose();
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
        var renewal = await renewals.RenewAsync(id, access.Caller).ConfigureAwait(false);
        return renewal.Status.IsOk ? renewal.TtlSeconds : LeaseLimits.TtlSecondsMin;
    }

    private long? TtlIfHolder(OrderedStore store)
    {
        if (!store.TryGetLease(id, out var lease))
        {
            return null;
        }
        if (lease.Keys > KeysMax)
        {
            return lease.TtlSeconds;
        }
        var places = store.KeysOfLease(lease.Id).Where(key => IsOtherPlace(key)).ToList();
        return places.Count > PlacesMax || places.Exists(key => Holds(store, key.Span)) ? lease.TtlSeconds : null;
    }

    private bool IsOtherPlace(ReadOnlyMemory<byte> key) => !_waiting.ContainsKey(key)
        && key.Span.LastIndexOf((byte)'/') is >= 0 and var slash && QueueKeys.IsCandidate(key.Span[(slash + 1)..], id);

    private bool Holds(OrderedStore store, ReadOnlySpan<byte> key)
    {
        var slash = key.LastIndexOf((byte)'/');
        var ending = key[(slash + 1)..];
        var place = LockQueue.Find(store, key)!;
        var mark = QueueKeys.MarkOf(place.Value.Span, place.CreateRevision, place.ModRevision);
        var older = LockQueue.CandidatesBefore(
            store, key[..slash], place.CreateRevision, QueueKeys.IsShared(ending, id, mark));
        return older.Count < QueueKeys.HoldersMaxOf(ending, id, mark)
            && older.TrueForAll(each => older.Count < each.HoldersMax);
    }
}
