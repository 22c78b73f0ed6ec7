namespace Synod.Client;

/// <summary>Locks between processes. Waiting clients get a lock in the order of their requests.</summary>
public interface ILocks
{
    /// <summary>
    /// Waits for a lock. It survives the death of any minority of the servers. It is not reentrant: a second call of
    /// the holder waits too.
    /// </summary>
    /// <param name="name">The name of the lock, for example <c>locks/orders/42</c>.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The lock. Dispose it to unlock.</returns>
    /// <exception cref="SynodException">No server answered in time.</exception>
    Task<IHeldLock> AcquireAsync(string name, CancellationToken cancellationToken = default);

    /// <summary>Takes a lock if it is free.</summary>
    /// <returns>The lock, or null if another client has it or waits for it.</returns>
    /// <exception cref="SynodException">No server answered in time.</exception>
    Task<IHeldLock?> TryAcquireAsync(string name, CancellationToken cancellationToken = default);
}

/// <summary>A lock that this process has. Disposing it gives it to the next client.</summary>
public interface IHeldLock : IAsyncDisposable
{
    /// <summary>The name of the lock.</summary>
    string Name { get; }

    /// <summary>
    /// Cancelled when the lock is lost, for example because no server was reachable for too long. Stop working then. It
    /// is cancelled before another client gets the lock, unless this process was suspended, or a client deletes the key
    /// of the lock or revokes its lease. After a deletion, it is cancelled as soon as a server reports it; the next
    /// holder can be faster. Unlocking cancels it too.
    /// </summary>
    CancellationToken Lost { get; }

    /// <summary>
    /// A number that grows with each holder. Send it with each request to what the lock protects, and let that refuse
    /// smaller numbers than it has seen. For keys of the cluster use <see cref="KeyTransaction.IfHeld"/>.
    /// </summary>
    long FencingToken { get; }
}
