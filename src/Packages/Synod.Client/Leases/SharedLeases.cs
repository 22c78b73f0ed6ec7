namespace Synod.Client.Leases;

/// <summary>
/// The lease that all locks, elections and barriers of a client share, so that a thousand locks need one renewal.
/// When it is lost, the next lock creates another one.
/// </summary>
internal sealed class SharedLeases(LeaseStore store, TimeSpan timeToLive)
{
    private readonly Lock _gate = new();
    private Task<SharedLease>? _current;

    /// <summary>Returns a lease for a new key, and counts the key.</summary>
    /// <param name="isAlone">Whether the key needs a lease of its own.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="SynodException">No server answered in time.</exception>
    public async Task<SharedLease> UseAsync(bool isAlone, CancellationToken cancellation)
    {
        while (true)
        {
            cancellation.ThrowIfCancellationRequested();
            var lease = await (isAlone ? GrantAsync(cancellation) : CurrentAsync().WaitAsync(cancellation))
                .ConfigureAwait(false);
            if (lease.TryUse())
            {
                if (isAlone)
                {
                    lease.Retire();
                }
                return lease;
            }
        }
    }

    /// <summary>All callers wait for one grant. Otherwise their timeouts would add up during an outage.</summary>
    private Task<SharedLease> CurrentAsync()
    {
        lock (_gate)
        {
            var isUsable = _current is { } grant
                && (!grant.IsCompleted || (grant.IsCompletedSuccessfully && grant.Result.IsUsable));
            return isUsable ? _current! : _current = GrantAsync(CancellationToken.None);
        }
    }

    private async Task<SharedLease> GrantAsync(CancellationToken cancellation) =>
        new(await store.GrantAsync(timeToLive, cancellation).ConfigureAwait(false));
}
