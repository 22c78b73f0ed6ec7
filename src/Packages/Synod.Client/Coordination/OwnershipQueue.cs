using Synod.Client.Keys;
using Synod.Protocol.Etcd;

namespace Synod.Client.Coordination;

/// <summary>
/// Queues for locks and elections, in the form that etcd's own clients use. Each candidate creates a key under the
/// name. The oldest key is the owner's; each of the others waits until the key before its own is deleted.
/// </summary>
internal sealed class OwnershipQueue(Requests requests, KeyStore keys, Places places)
{
    private const int NeighboursFirst = 8;
    private const int NeighboursGrowth = 16;

    /// <summary>The timers of .NET reach no further. A longer timeout waits forever.</summary>
    private static readonly TimeSpan TimeoutMax = TimeSpan.FromDays(49);

    /// <summary>Waits until the caller is the only owner of a name.</summary>
    /// <exception cref="SynodException">No server answered in time.</exception>
    public async Task<Ownership> EnterAsync(string name, StoredValue value, CancellationToken cancellation) =>
        (await TryEnterAsync(name, value, OwnershipMode.Exclusive, Timeout.InfiniteTimeSpan, cancellation)
            .ConfigureAwait(false))!;

    /// <summary>
    /// Waits for a share of a name, or returns null. The timeout limits only the wait for other owners, so a free name
    /// is taken however short it is.
    /// </summary>
    /// <exception cref="SynodException">No server answered in time.</exception>
    public async Task<Ownership?> TryEnterAsync(
        string name, StoredValue value, OwnershipMode mode, TimeSpan timeout, CancellationToken cancellation)
    {
        using var expired = new CancellationTokenSource(timeout > TimeoutMax ? Timeout.InfiniteTimeSpan : timeout);
        if (timeout == TimeSpan.Zero && mode == OwnershipMode.Exclusive
            && (await FindOwnerAsync(name, cancellation).ConfigureAwait(false)).Owner is not null)
        {
            return null;
        }
        while (true)
        {
            var place = await places.AddAsync(name, mode, value, cancellation).ConfigureAwait(false);
            try
            {
                if (await WaitAsync(place, mode, expired.Token, cancellation).ConfigureAwait(false) is { } revision)
                {
                    return Ownership.Begin(keys, place, revision);
                }
            }
            catch
            {
                place.Abandon();
                throw;
            }
            await place.DisposeAsync().AsTask().WaitAsync(cancellation).ConfigureAwait(false);
            if (expired.IsCancellationRequested)
            {
                return null;
            }
        }
    }

    /// <summary>The owner of a name; null if there is none.</summary>
    /// <exception cref="SynodException">No server answered in time.</exception>
    public async Task<(KeyEntry? Owner, long Revision)> FindOwnerAsync(string name, CancellationToken cancellation)
    {
        var oldest = new RangeRequest { SortOrder = RangeRequest.Types.SortOrder.Ascend };
        var (revision, found) = await ReadAsync(name, oldest, 1, cancellation).ConfigureAwait(false);
        return (found.SingleOrDefault(), revision);
    }

    /// <summary>Waits until few enough older keys are left.</summary>
    /// <returns>The revision that showed it; null if the place is lost or the time has expired.</returns>
    private async Task<long?> WaitAsync(
        Place place, OwnershipMode mode, CancellationToken expired, CancellationToken cancellation)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation, expired, place.Lost);
        var older = new RangeRequest
        {
            MaxCreateRevision = place.Revision,
            SortOrder = RangeRequest.Types.SortOrder.Descend,
        };
        // The owner of an exclusive name is the oldest, so its neighbour is enough.
        var wanted = mode == OwnershipMode.Exclusive ? 2 : int.MaxValue;
        while (true)
        {
            var (revision, found) = await ReadAsync(place.Name, older, wanted, cancellation).ConfigureAwait(false);
            if (found.Count == 0 || found[0].Key != place.Key || place.Lost.IsCancellationRequested)
            {
                return null;
            }
            var others = found.Skip(1).Where(other => !(mode.IsReader && Places.IsShared(place.Name, other))).ToList();
            var holdersMax = others.Select(other => Places.HoldersMaxOf(place.Name, other)).Append(mode.Holders).Min();
            if (others.Count < holdersMax)
            {
                return revision;
            }
            var awaited = mode.Holders == 1 ? others[0].Key : Places.RangeOf(place.Name);
            try
            {
                await keys.WatchUntilCompactedAsync(awaited, revision + 1, ended.Token)
                    .UntilAsync(static change => change.Entry is null).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                cancellation.ThrowIfCancellationRequested();
                return null;
            }
        }
    }

    /// <summary>Reads the first places of a name.</summary>
    private async Task<KeySnapshot> ReadAsync(
        string name, RangeRequest request, int wanted, CancellationToken cancellation)
    {
        var range = Places.RangeOf(name);
        (request.Key, request.RangeEnd) = (range.Key, range.RangeEnd);
        request.SortTarget = RangeRequest.Types.SortTarget.Create;
        request.Limit = wanted == int.MaxValue ? 0 : NeighboursFirst;
        while (true)
        {
            var answer = await requests.ReadAsync(
                (invoker, options) => new KV.KVClient(invoker).RangeAsync(request, options), cancellation)
                    .ConfigureAwait(false);
            var found = answer.Kvs.Select(KeyEntry.Of).Where(entry => Places.BelongsTo(name, entry))
                .Take(wanted).ToList();
            if (found.Count == wanted || !answer.More)
            {
                return new KeySnapshot(answer.Header.Revision, found);
            }
            request.Limit *= NeighboursGrowth;
        }
    }
}
