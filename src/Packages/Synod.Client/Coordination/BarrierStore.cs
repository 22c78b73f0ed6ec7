using Grpc.Core;
using Synod.Client.Etcd;
using Synod.Client.Keys;
using Synod.Protocol.Etcd;

namespace Synod.Client.Coordination;

/// <summary>
/// Barriers: each participant creates a key and counts the keys of the others. It counts from the revision of its own
/// key on, so it also sees those that have already left again. A compaction can remove that history while a
/// participant is disconnected. So the last one to arrive marks the keys of the others, and they mark its key.
/// </summary>
internal sealed class BarrierStore(Requests requests, KeyStore keys, Places places) : IBarriers
{
    private const string Passed = "passed";
    private const int MarksInFlightMax = 64;

    public async Task ArriveAsync(string name, int participants, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(participants, 1);
        for (var isComplete = false; !isComplete;)
        {
            var place = await places.AddAsync(name, OwnershipMode.Exclusive, default, cancellationToken)
                .ConfigureAwait(false);
            try
            {
                isComplete = await WaitForAllAsync(place, participants, cancellationToken).ConfigureAwait(false);
            }
            finally
            {
                place.Abandon();
            }
        }
    }

    /// <returns>False if the key of this participant was deleted first, so that the others do not count it.</returns>
    private async Task<bool> WaitForAllAsync(Place place, int participants, CancellationToken cancellation)
    {
        var range = Places.RangeOf(place.Name);
        for (var revision = place.Revision; ; revision = 0)
        {
            var snapshot = await ListAsync(range, revision, cancellation).ConfigureAwait(false);
            var present = snapshot.Entries.Where(entry => Places.BelongsTo(place.Name, entry))
                .Select(static entry => entry.Key).ToHashSet(StringComparer.Ordinal);
            if (present.Count >= participants || snapshot.Entries.Any(entry => IsMarkOf(place, entry)))
            {
                await MarkAsync(present.Where(key => key != place.Key), cancellation).ConfigureAwait(false);
                return true;
            }
            if (!present.Contains(place.Key))
            {
                return false;
            }
            var changes = keys.WatchUntilCompactedAsync(range, snapshot.Revision + 1, cancellation);
            await foreach (var change in changes.ConfigureAwait(false))
            {
                _ = change.Entry is { } entry && Places.BelongsTo(place.Name, entry)
                    ? present.Add(change.Key)
                    : present.Remove(change.Key);
                if (present.Count >= participants || IsMarkOf(place, change.Entry))
                {
                    await MarkAsync(change.Key == place.Key ? present : [change.Key], cancellation)
                        .ConfigureAwait(false);
                    return true;
                }
                if (!present.Contains(place.Key))
                {
                    return false;
                }
            }
        }
    }

    private static bool IsMarkOf(Place place, KeyEntry? entry) =>
        entry?.Key == place.Key && entry.Value.ToString() == Passed;

    /// <summary>Reads at a revision, or at the present one if the store no longer has it.</summary>
    private async Task<KeySnapshot> ListAsync(KeyRange range, long revision, CancellationToken cancellation)
    {
        try
        {
            return await keys.ListAsync(range, revision, cancellation).ConfigureAwait(false);
        }
        catch (SynodException e) when (e.InnerException is EtcdException { Status: StatusCode.OutOfRange })
        {
            return await keys.ListAsync(range, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>A key keeps its lease. The servers refuse the mark of a participant that has left.</summary>
    private async Task MarkAsync(IEnumerable<string> participants, CancellationToken cancellation)
    {
        foreach (var some in participants.Chunk(MarksInFlightMax))
        {
            await Task.WhenAll(some.Select(key =>
            {
                var mark = KeyTransaction.PutOf(key, Passed, 0);
                mark.IgnoreLease = true;
                return requests.TryCleanUpAsync(
                    (invoker, options) => new KV.KVClient(invoker).PutAsync(mark, options), cancellation);
            })).ConfigureAwait(false);
        }
    }
}
