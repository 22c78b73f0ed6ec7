namespace Synod.Client;

/// <summary>Reads, changes and watches keys. A key is a text; its value is any bytes.</summary>
/// <remarks>
/// A call that fails throws a <see cref="SynodException"/>. A range leaves out the keys of locks, elections and
/// barriers, unless it comes from <see cref="KeyRange.WithLocks"/>.
/// </remarks>
public interface IKeys
{
    /// <summary>Reads a key, with every change that was done before this call.</summary>
    /// <returns>The key, or null if it does not exist.</returns>
    /// <exception cref="SynodException">No server answered in time.</exception>
    Task<KeyEntry?> GetAsync(string key, CancellationToken cancellationToken = default);

    /// <summary>Reads all keys of a range at one revision.</summary>
    /// <exception cref="SynodException">No server answered in time.</exception>
    Task<KeySnapshot> ListAsync(KeyRange range, CancellationToken cancellationToken = default);

    /// <summary>Writes a key.</summary>
    Task<Done> PutAsync(string key, StoredValue value, CancellationToken cancellationToken = default);

    /// <summary>Writes a key that is deleted when the lease ends.</summary>
    Task<Done> PutAsync(string key, StoredValue value, ILease lease, CancellationToken cancellationToken = default);

    /// <summary>
    /// Writes a key if it has not changed since. Otherwise the result is a <see cref="NotDone"/> with the present
    /// value.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="expectedRevision">
    /// The <see cref="KeyEntry.Revision"/> of the value that is to be replaced; 0 if the key must not exist.
    /// </param>
    /// <param name="value">The new value.</param>
    /// <param name="cancellationToken">Ends the wait. The change may still be made.</param>
    Task<ChangeResult> CompareAndSetAsync(
        string key, long expectedRevision, StoredValue value, CancellationToken cancellationToken = default);

    /// <summary>Deletes all keys of a range at once. Keys that do not exist are no error.</summary>
    Task<Done> DeleteAsync(KeyRange range, CancellationToken cancellationToken = default);

    /// <summary>Makes several changes at once, if all conditions are met.</summary>
    /// <exception cref="LockLostException">A lock of <see cref="KeyTransaction.IfHeld"/> is lost.</exception>
    Task<ChangeResult> CommitAsync(KeyTransaction transaction, CancellationToken cancellationToken = default);

    /// <summary>
    /// Watches a range until it is cancelled. Every change arrives once and in order, also when the server fails and
    /// the watch continues at another one.
    /// </summary>
    /// <param name="range">The keys.</param>
    /// <param name="fromRevision">
    /// The first revision; 0 for changes after the watch has begun. To miss nothing after <see cref="ListAsync"/>, use
    /// the revision after that of the snapshot.
    /// </param>
    /// <param name="cancellationToken">Ends the watch.</param>
    /// <exception cref="SynodException">
    /// The watch could not begin in time, or the store no longer has the changes from this revision. That is also
    /// the case if the store is at an earlier revision, for example after it was wiped.
    /// </exception>
    IAsyncEnumerable<KeyChange> WatchAsync(
        KeyRange range, long fromRevision = 0, CancellationToken cancellationToken = default);
}
