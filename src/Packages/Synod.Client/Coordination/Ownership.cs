using Synod.Client.Keys;

namespace Synod.Client.Coordination;

/// <summary>A lock, a leadership or a membership that this process has.</summary>
internal sealed class Ownership(KeyStore keys, Place place) : ILeadership
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>A lock that is released sooner needs no watch. A later watch gets the past changes too.</summary>
    private static readonly TimeSpan WatchAfter = TimeSpan.FromMilliseconds(20);

    public Place Place => place;

    /// <summary>A text that no other owner of anything has.</summary>
    public string Identity => FormattableString.Invariant($"{place.Key} {place.Lease.Id} {place.Revision}");

    /// <inheritdoc/>
    public string Name => place.Name;

    /// <inheritdoc/>
    public CancellationToken Lost => place.Lost;

    /// <inheritdoc/>
    public long FencingToken => place.Revision;

    /// <summary>
    /// Begins to watch the key, so that <see cref="Lost"/> is right also when it is read for the first time.
    /// </summary>
    /// <param name="keys">The keys.</param>
    /// <param name="place">The key of the owner.</param>
    /// <param name="revision">A revision at which the key existed.</param>
    public static Ownership Begin(KeyStore keys, Place place, long revision)
    {
        var ownership = new Ownership(keys, place);
        // The watch outlives the caller, so it must not keep its trace and its other ambient state.
        using (ExecutionContext.SuppressFlow())
        {
            _ = Task.Run(() => ownership.WatchKeyAsync(revision));
        }
        return ownership;
    }

    /// <inheritdoc/>
    public async Task<Done> ProclaimAsync(StoredValue value, CancellationToken cancellationToken = default)
    {
        var change = new KeyTransaction().IfHeld(this).Put(KeyTransaction.PutOf(place.Key, value, place.Lease.Id));
        return (await keys.CommitAsync(change, cancellationToken).ConfigureAwait(false)).EnsureDone();
    }

    /// <summary>Asks the servers whether this process is still the owner.</summary>
    /// <exception cref="LockLostException">It is not.</exception>
    public async Task RequireHeldAsync(CancellationToken cancellationToken)
    {
        if (Lost.IsCancellationRequested
            || !place.Is(await keys.GetAsync(place.Key, cancellationToken).ConfigureAwait(false)))
        {
            place.MarkLost();
            throw new LockLostException(Name);
        }
    }

    /// <summary>
    /// Cancels a source at the moment at which the lease ends. A source that is only linked to <see cref="Lost"/> waits
    /// for the thread pool and for the callbacks of the application.
    /// </summary>
    public CancellationTokenRegistration CancelAtEndOfLease(CancellationTokenSource source) =>
        place.Lease.CancelAtEnd(source);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => place.DisposeAsync();

    /// <summary>Another client can delete or replace the key while the lease goes on.</summary>
    private async Task WatchKeyAsync(long revision)
    {
        await Task.Delay(WatchAfter, place.Lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        for (var isFirst = true; !place.Lost.IsCancellationRequested; isFirst = false)
        {
            try
            {
                if (!isFirst) // The history has a gap, or the watch has failed.
                {
                    var present = await keys.ListAsync(place.Key, place.Lost).ConfigureAwait(false);
                    MarkLostUnlessOwned(present.Entries.SingleOrDefault());
                    revision = present.Revision;
                }
                var changes = keys.WatchUntilCompactedAsync(place.Key, revision + 1, place.Lost);
                await foreach (var change in changes.ConfigureAwait(false))
                {
                    MarkLostUnlessOwned(change.Entry);
                }
            }
            catch (Exception e) when (e is SynodException || place.Lost.IsCancellationRequested)
            {
                // If the servers stay unreachable, the lease ends.
                await Task.Delay(RetryDelay, place.Lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private void MarkLostUnlessOwned(KeyEntry? entry)
    {
        if (!place.Is(entry))
        {
            place.MarkLost();
        }
    }
}
