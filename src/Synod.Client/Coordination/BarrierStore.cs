using Synod.Client.Keys;

namespace Synod.Client.Coordination;

/// <summary>
/// Barriers: each participant creates a key and counts the keys of the others. It counts from the revision of its own
/// key on, so it also sees those that have already left again.
/// </summary>
internal sealed class BarrierStore(KeyStore keys, Places places) : IBarriers
{
    public async Task ArriveAsync(string name, int participants, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(participants, 1);
        for (var isComplete = false; !isComplete;)
        {
            var place = await places.AddAsync(name, "", default, cancellationToken).ConfigureAwait(false);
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
        var snapshot = await keys.ListAsync(range, place.Revision, cancellation).ConfigureAwait(false);
        var present = snapshot.Entries.Where(entry => Places.BelongsTo(place.Name, entry))
            .Select(static entry => entry.Key).ToHashSet(StringComparer.Ordinal);
        if (present.Count >= participants)
        {
            return true;
        }
        await foreach (var change in keys.WatchAsync(range, place.Revision + 1, cancellation).ConfigureAwait(false))
        {
            _ = change.Entry is { } entry && Places.BelongsTo(place.Name, entry)
                ? present.Add(change.Key)
                : present.Remove(change.Key);
            if (present.Count >= participants || !present.Contains(place.Key))
            {
                break;
            }
        }
        return present.Count >= participants;
    }
}
