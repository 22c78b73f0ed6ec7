namespace Synod.Client;

/// <summary>Keys that disappear when their holder dies.</summary>
public interface ILeases
{
    /// <summary>
    /// Creates a lease. This process renews it through any server that answers, until the lease or the client is
    /// disposed.
    /// </summary>
    /// <param name="timeToLive">
    /// How long the keys stay after this process has died; whole seconds, from one second to 30 days.
    /// </param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="SynodException">No server answered in time.</exception>
    Task<ILease> GrantAsync(TimeSpan timeToLive, CancellationToken cancellationToken = default);
}

/// <summary>A lease that this process renews. Disposing it deletes its keys.</summary>
public interface ILease : IAsyncDisposable
{
    /// <summary>The id of the lease in the cluster.</summary>
    long Id { get; }

    /// <summary>
    /// Cancelled when the lease ends, and before another client can see that its keys are gone. If the whole process
    /// was suspended, it is cancelled only afterwards.
    /// </summary>
    CancellationToken Lost { get; }
}
