namespace Synod.Client;

/// <summary>Elects one of several processes as the leader.</summary>
public interface IElections
{
    /// <summary>Waits until this process leads.</summary>
    /// <param name="name">The name of the election.</param>
    /// <param name="value">What the others see, for example the address of this process.</param>
    /// <param name="cancellationToken">Ends the candidacy.</param>
    /// <returns>The leadership. Dispose it to resign.</returns>
    /// <exception cref="SynodException">No server answered in time.</exception>
    Task<ILeadership> CampaignAsync(string name, StoredValue value, CancellationToken cancellationToken = default);

    /// <summary>Reads the value of the present leader; null if there is none.</summary>
    /// <exception cref="SynodException">No server answered in time.</exception>
    Task<KeyEntry?> GetLeaderAsync(string name, CancellationToken cancellationToken = default);

    /// <summary>
    /// Returns the present leader, then new leaders and values. A leader that resigns at once may be skipped.
    /// </summary>
    /// <exception cref="SynodException">No server answered in time.</exception>
    IAsyncEnumerable<KeyEntry> ObserveAsync(string name, CancellationToken cancellationToken = default);
}

/// <summary>The leadership of this process. Disposing it resigns.</summary>
public interface ILeadership : IHeldLock
{
    /// <summary>Changes the value that the others see.</summary>
    /// <exception cref="LockLostException">This process no longer leads.</exception>
    Task<Done> ProclaimAsync(StoredValue value, CancellationToken cancellationToken = default);
}
