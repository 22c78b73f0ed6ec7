using Synod.Client.Keys;

namespace Synod.Client.Coordination;

/// <summary>A lock, a leadership or a membership that this process has.</summary>
internal sealed class Ownership(KeyStore keys, Place place) : ILeadership
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private bool _isWatched;

    public Place Place => place;

    /// <inheritdoc/>
    public string Name => place.Name;

    /// <inheritdoc/>
    public CancellationToken Lost
    {
        get
        {
            // Only a holder that uses the token pays for the watch.
            if (!Interlocked.Exchange(ref _isWatched, true))
            {
                _ = WatchKeyAsync();
            }
            return place.Lost;
        }
    }

    /// <inheritdoc/>
    public long FencingToken => place.Revision;

    /// <inheritdoc/>
    public async Task<ChangeResult> ProclaimAsync(StoredValue value, CancellationToken cancellationToken = default)
    {
        var change = new KeyTransaction().IfHeld(this).Put(place.Key, value, place.Lease);
        var result = await keys.CommitAsync(change, cancellationToken).ConfigureAwait(false);
        return result is NotDone { IsConflict: true } conflict
            ? conflict with { Reason = $"this process no longer owns {Name}" }
            : result;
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
    private async Task WatchKeyAsync()
    {
        while (!place.Lost.IsCancellationRequested)
        {
            try
            {
                await keys.FollowAsync(place.Key, showsEachRevision: true, place.Lost)
                    .UntilAsync(snapshot => !place.Is(snapshot.Entries.SingleOrDefault())).ConfigureAwait(false);
                place.MarkLost();
            }
            catch (Exception e) when (e is SynodException || place.Lost.IsCancellationRequested)
            {
                // If the servers stay unreachable, the lease ends.
                await Task.Delay(RetryDelay, place.Lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }
}
