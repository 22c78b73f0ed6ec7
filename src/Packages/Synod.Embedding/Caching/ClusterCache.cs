using System.Buffers.Binary;
using Microsoft.Extensions.Caching.Distributed;
using Synod.Client;
using Synod.Client.Etcd;
using Synod.Client.Leases;
using Synod.Protocol.Etcd;

namespace Synod.Caching;

/// <summary>
/// A cache in the keys of a cluster. Each entry that expires has a lease. Its use renews the lease if the entry has a
/// sliding expiration, which writes nothing to any disk.
/// </summary>
/// <param name="client">The cluster.</param>
/// <param name="prefix">The prefix of the keys.</param>
/// <param name="entriesMax">Entries are evicted from about this number on.</param>
internal sealed class ClusterCache(SynodClient client, string prefix, long entriesMax = ClusterCache.EntriesDefault)
    : IDistributedCache
{
    /// <summary>Half of the leases that a cluster can have. Locks need leases too.</summary>
    private const int EntriesDefault = 500_000;

    /// <summary>
    /// Each value begins with the end of its absolute expiration in ticks, and 1 if the expiration slides.
    /// </summary>
    private const int HeaderBytes = 9;

    /// <summary>An entry that lives longer gets no lease, because the servers limit the time to live.</summary>
    private static readonly TimeSpan LeaseTimeMax = TimeSpan.FromDays(100 * 365);

    private readonly CacheEviction _eviction = new(client.Requests, KeyRange.Prefix(prefix), entriesMax);

    public byte[]? Get(string key) => GetAsync(key).GetAwaiter().GetResult();

    public async Task<byte[]?> GetAsync(string key, CancellationToken token = default)
    {
        var entry = await client.Keys.GetAsync(prefix + key, token).ConfigureAwait(false);
        if (entry is null || entry.Value.Bytes.Length < HeaderBytes)
        {
            return null;
        }
        var bytes = entry.Value.Bytes;
        if (BinaryPrimitives.ReadInt64LittleEndian(bytes.Span) < DateTime.UtcNow.Ticks)
        {
            return null;
        }
        if (bytes.Span[HeaderBytes - 1] != 0)
        {
            await RenewAsync(entry.LeaseId, token).ConfigureAwait(false);
        }
        return bytes[HeaderBytes..].ToArray();
    }

    public void Refresh(string key) => Get(key);

    public Task RefreshAsync(string key, CancellationToken token = default) => GetAsync(key, token);

    public void Remove(string key) => RemoveAsync(key).GetAwaiter().GetResult();

    public async Task RemoveAsync(string key, CancellationToken token = default)
    {
        token.ThrowIfCancellationRequested();
        await ReplaceAsync(key, new RequestOp { RequestDeleteRange = new() { Key = KeyRange.One(prefix + key).Key } })
            .ConfigureAwait(false);
    }

    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) =>
        SetAsync(key, value, options).GetAwaiter().GetResult();

    public async Task SetAsync(
        string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(key);
        ArgumentNullException.ThrowIfNull(value);
        ArgumentNullException.ThrowIfNull(options);
        var now = DateTime.UtcNow;
        var end = options.AbsoluteExpiration?.UtcDateTime ?? DateTime.MaxValue;
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(end, now, nameof(options.AbsoluteExpiration));
        end = options.AbsoluteExpirationRelativeToNow is { } relative && relative < end - now ? now + relative : end;
        var toLive = options.SlidingExpiration is { } sliding && sliding < end - now ? sliding : end - now;
        try
        {
            await _eviction.MakeRoomAsync(KeyRange.One(prefix + key).Key.Length + HeaderBytes + value.Length, token)
                .ConfigureAwait(false);
        }
        catch (EtcdException e)
        {
            throw client.Requests.Translate(e);
        }
        // The steps below are not cancelled. Otherwise each aborted web request could leave a lease behind.
        token.ThrowIfCancellationRequested();
        var lease = toLive > LeaseTimeMax
            ? 0
            : (await client.Requests.GrantAsync(toLive, CancellationToken.None).ConfigureAwait(false)).Answer.ID;
        var bytes = new byte[HeaderBytes + value.Length];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, end.Ticks);
        bytes[HeaderBytes - 1] = (byte)(options.SlidingExpiration is null ? 0 : 1);
        value.CopyTo(bytes, HeaderBytes);
        await ReplaceAsync(key, new RequestOp { RequestPut = KeyTransaction.PutOf(prefix + key, bytes, lease) })
            .ConfigureAwait(false);
    }

    /// <summary>
    /// Changes an entry and ends its previous lease. Otherwise a busy entry would use up the leases of the cluster.
    /// </summary>
    private async Task ReplaceAsync(string key, RequestOp change)
    {
        var read = new RequestOp { RequestRange = new() { Key = KeyRange.One(prefix + key).Key } };
        var request = new TxnRequest { Success = { read, change } };
        try
        {
            var answer = await client.Requests.ChangeAsync(
                (invoker, options) => new KV.KVClient(invoker).TxnAsync(request, options), CancellationToken.None)
                .ConfigureAwait(false);
            if (answer.Responses[0].ResponseRange.Kvs is [{ Lease: not 0 } previous])
            {
                await client.Requests.TryRevokeAsync(previous.Lease, CancellationToken.None).ConfigureAwait(false);
            }
        }
        catch (EtcdException e)
        {
            if (change.RequestPut is { Lease: not 0 } put)
            {
                // If the entry was written after all, this removes it. A cache can always lose entries.
                _ = client.Requests.TryRevokeAsync(put.Lease, CancellationToken.None);
            }
            throw client.Requests.TranslateChange(e);
        }
    }

    private async Task RenewAsync(long lease, CancellationToken token)
    {
        try
        {
            await client.Requests.Client.KeepAliveAsync(lease, client.Requests.Timeout, token).ConfigureAwait(false);
        }
        catch (EtcdException)
        {
            // The entry may expire earlier. A cache can always lose entries.
        }
    }
}
