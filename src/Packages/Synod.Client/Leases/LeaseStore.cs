namespace Synod.Client.Leases;

/// <summary>All leases that a client renews. They end with the client.</summary>
internal sealed class LeaseStore(Requests requests) : ILeases, IAsyncDisposable
{
    public static readonly TimeSpan TimeToLiveMin = TimeSpan.FromSeconds(1);

    /// <summary>The timers of .NET reach only 49 days.</summary>
    private static readonly TimeSpan TimeToLiveMax = TimeSpan.FromDays(30);

    /// <summary>An application that ends without a quorum need not wait long, because its leases expire.</summary>
    private static readonly TimeSpan RevokeTimeout = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly HashSet<RenewedLease> _leases = [];
    private volatile bool _isDisposed;

    async Task<ILease> ILeases.GrantAsync(TimeSpan timeToLive, CancellationToken cancellationToken) =>
        await GrantAsync(timeToLive, cancellationToken).ConfigureAwait(false);

    /// <exception cref="SynodException">No server answered in time.</exception>
    public async Task<RenewedLease> GrantAsync(TimeSpan timeToLive, CancellationToken cancellation)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(timeToLive, TimeToLiveMin);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(timeToLive, TimeToLiveMax);
        ObjectDisposedException.ThrowIf(_isDisposed, typeof(SynodClient));
        var (answer, sent) = await requests.GrantAsync(timeToLive, cancellation).ConfigureAwait(false);
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, typeof(SynodClient));
            var lease = new RenewedLease(requests, answer, sent);
            _leases.Add(lease);
            lease.Ended.UnsafeRegister(_ => Forget(lease), null);
            return lease;
        }
    }

    /// <summary>Ends all leases, and with them all locks.</summary>
    public async ValueTask DisposeAsync()
    {
        RenewedLease[] leases;
        lock (_gate)
        {
            _isDisposed = true;
            leases = [.. _leases];
        }
        await Task.WhenAll(leases.Select(static lease => lease.DisposeAsync().AsTask())).WaitAsync(RevokeTimeout)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void Forget(RenewedLease lease)
    {
        lock (_gate)
        {
            _leases.Remove(lease);
        }
    }
}
