using System.Collections.Concurrent;
using System.Text.Unicode;
using Grpc.Core;
using Synod.Client;
using Synod.Client.Coordination;
using Synod.Client.Etcd;
using Synod.Client.Leases;
using Synod.Protocol.Etcd;

namespace Synod.Caching;

/// <summary>
/// Stops the growth of a cache before the store is full, because a full store also refuses locks and elections. From
/// then on each new entry evicts as many bytes as it takes, beginning with the entry that was written first.
/// </summary>
internal sealed class CacheEviction(Requests requests, KeyRange range, long entriesMax)
{
    /// <summary>The store compacts its history from three quarters of its quota on. Beyond that it has keys.</summary>
    private const double QuotaShareMax = 0.85;

    private const int MeasurementsPerQuota = 256;
    private const int UnmeasuredBytesMax = 1 << 20;
    private const int EntryOverheadBytes = 128;
    private const int CandidatesMax = 4096;
    private const int SkippedAfterMiss = 64;

    private readonly Lock _gate = new();
    private readonly ConcurrentQueue<(string Key, long Revision)> _candidates = new();
    private Task<bool>? _isFull;
    private Task<bool>? _search;
    private long _bytesUntilMeasurement;

    /// <summary>Evicts entries if a new one of this size needs their room.</summary>
    /// <exception cref="EtcdException">No server answered in time.</exception>
    public async Task MakeRoomAsync(long bytes, CancellationToken cancellation)
    {
        bytes += EntryOverheadBytes;
        var isFull = await IsFullAsync(bytes).WaitAsync(cancellation).ConfigureAwait(false);
        while (isFull && bytes > 0)
        {
            cancellation.ThrowIfCancellationRequested();
            if (_candidates.TryDequeue(out var oldest))
            {
                bytes -= await EvictAsync(oldest.Key, oldest.Revision).ConfigureAwait(false);
            }
            else if (!await SearchOnceAsync().WaitAsync(cancellation).ConfigureAwait(false))
            {
                return;
            }
        }
    }

    private Task<bool> IsFullAsync(long bytes)
    {
        lock (_gate)
        {
            var isDue = Interlocked.Add(ref _bytesUntilMeasurement, -bytes) < 0;
            return _isFull is null or { IsFaulted: true } || (isDue && _isFull.IsCompleted)
                ? _isFull = MeasureAsync()
                : _isFull;
        }
    }

    private async Task<bool> MeasureAsync()
    {
        var status = await StatusAsync().ConfigureAwait(false);
        var quota = status.DbSizeQuota > 0 ? status.DbSizeQuota : long.MaxValue; // etcd reports it since 3.6.
        Volatile.Write(ref _bytesUntilMeasurement, Math.Min(quota / MeasurementsPerQuota, UnmeasuredBytesMax));
        return status.DbSizeInUse > quota * QuotaShareMax
            || (await ReadAsync(new RangeRequest { CountOnly = true }).ConfigureAwait(false)).Count >= entriesMax;
    }

    private async Task<StatusResponse> StatusAsync()
    {
        try
        {
            return await requests.TryReadAsync(
                static (invoker, options) => new Maintenance.MaintenanceClient(invoker).StatusAsync(new(), options),
                CancellationToken.None).ConfigureAwait(false);
        }
        catch (EtcdException e) when (e.Status == StatusCode.PermissionDenied)
        {
            return new StatusResponse(); // For this user only the number of entries is limited.
        }
    }

    /// <summary>All writers wait for one search, because it sorts all entries.</summary>
    private Task<bool> SearchOnceAsync()
    {
        lock (_gate)
        {
            return _search is { IsCompleted: false } ? _search : _search = SearchAsync();
        }
    }

    /// <returns>Whether the cache has entries.</returns>
    private async Task<bool> SearchAsync()
    {
        var oldest = await ReadAsync(new RangeRequest
        {
            KeysOnly = true,
            Limit = CandidatesMax,
            SortTarget = RangeRequest.Types.SortTarget.Mod,
            SortOrder = RangeRequest.Types.SortOrder.Ascend,
        }).ConfigureAwait(false);
        // A key that is not UTF-8 is no entry, and its text would not find it again.
        // A lock such as cache/refresh is none either. Revoking its lease would end all locks of its process.
        var entries = oldest.Kvs
            .Where(static entry => Utf8.IsValid(entry.Key.Span) && !Places.IsCandidate(KeyEntry.Of(entry))).ToList();
        entries.ForEach(entry => _candidates.Enqueue((entry.Key.ToStringUtf8(), entry.ModRevision)));
        return entries.Count > 0;
    }

    /// <summary>It cannot be cancelled, because the lease of the entry would stay.</summary>
    /// <returns>The bytes that the entry took; 0 if it has changed since the search.</returns>
    private async Task<long> EvictAsync(string key, long revision)
    {
        var request = new KeyTransaction().IfRevision(key, revision).Delete(key).ToRequest();
        request.Success[0].RequestDeleteRange.PrevKv = true;
        var answer = await requests.ChangeRepeatedlyAsync(
            (invoker, options) => new KV.KVClient(invoker).TxnAsync(request, options), CancellationToken.None)
            .ConfigureAwait(false);
        if (!answer.Succeeded)
        {
            // Other instances evict in the same order, so the next candidates are probably gone too.
            for (var left = SkippedAfterMiss; left > 0; left--)
            {
                _candidates.TryDequeue(out _);
            }
            return 0;
        }
        var evicted = answer.Responses[0].ResponseDeleteRange.PrevKvs[0];
        if (evicted.Lease != 0)
        {
            await requests.TryRevokeAsync(evicted.Lease, CancellationToken.None).ConfigureAwait(false);
        }
        return evicted.Key.Length + evicted.Value.Length + EntryOverheadBytes;
    }

    private Task<RangeResponse> ReadAsync(RangeRequest request)
    {
        (request.Key, request.RangeEnd) = (range.Key, range.RangeEnd);
        return requests.TryReadAsync(
            (invoker, options) => new KV.KVClient(invoker).RangeAsync(request, options), CancellationToken.None);
    }
}
