using Synod.Client;

namespace Synod;

/// <summary>
/// Values and locks without a leader: each key is a CASPaxos register, so the failure of an instance causes no
/// election. <see cref="SynodNodeOptions.AddRegisters"/> turns them on. They are separate from <see cref="IKeys"/>.
/// </summary>
/// <remarks>
/// A key has at most 16 KiB, and a value at most 1 MiB. A call that fails throws a <see cref="SynodException"/>, for
/// example without a majority, in a full store, or if the key is the name of a held lock.
/// </remarks>
public interface IRegisters
{
    /// <summary>
    /// Locks that need no leader. They are separate from <see cref="SynodNode.Locks"/>, and waiting instances get them
    /// in no fixed order. <see cref="KeyTransaction.IfHeld"/> does not accept them, and
    /// <see cref="ILocks.TryAcquireAsync"/> takes a free lock even if other callers wait for it.
    /// </summary>
    ILocks Locks { get; }

    /// <summary>Reads a value, with every change that was done before this call.</summary>
    /// <returns>The value and its version, or null if the key does not exist.</returns>
    /// <exception cref="SynodException">No majority answered in time.</exception>
    Task<Versioned<StoredValue>?> GetAsync(string key, CancellationToken cancellationToken = default);

    /// <summary>Writes a value. <see cref="Done.Revision"/> is its version.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The value.</param>
    /// <param name="timeToLive">The time after which the key is deleted; null for never.</param>
    /// <param name="cancellationToken">Ends the wait. The change may still be made.</param>
    Task<Done> PutAsync(
        string key, StoredValue value, TimeSpan? timeToLive = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Writes a value if the key has not changed. Otherwise the result is a <see cref="NotDone"/> with the present
    /// value, which has its version as <see cref="KeyEntry.Revision"/>.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="expectedVersion">The version that is to be replaced; 0 if the key must not exist.</param>
    /// <param name="value">The new value.</param>
    /// <param name="timeToLive">The time after which the key is deleted; null for never.</param>
    /// <param name="cancellationToken">Ends the wait. The change may still be made.</param>
    Task<ChangeResult> CompareAndSetAsync(
        string key, long expectedVersion, StoredValue value, TimeSpan? timeToLive = null,
        CancellationToken cancellationToken = default);

    /// <summary>Deletes a key. A key that does not exist is no error. <see cref="Done.Revision"/> is 0.</summary>
    /// <param name="key">The key.</param>
    /// <param name="expectedVersion">The version that is to be deleted; null for any.</param>
    /// <param name="cancellationToken">Ends the wait. The change may still be made.</param>
    Task<ChangeResult> DeleteAsync(
        string key, long? expectedVersion = null, CancellationToken cancellationToken = default);

    /// <summary>Replaces a value with a function of it, so that no other change comes between.</summary>
    /// <param name="key">The key.</param>
    /// <param name="update">
    /// Gets the value, or null if the key does not exist. It can run several times on the thread pool, and only its
    /// last run takes effect. If that run throws, nothing changes, and this call throws the same exception.
    /// </param>
    /// <param name="timeToLive">The time after which the key is deleted; null keeps its present expiry.</param>
    /// <param name="cancellationToken">Ends the wait. The change may still be made.</param>
    /// <returns>The new value.</returns>
    /// <exception cref="SynodException">
    /// The change was not made. With <see cref="SynodException.IsOutcomeUnknown"/>, it is made once or never.
    /// </exception>
    Task<StoredValue> UpdateAsync(
        string key, Func<StoredValue?, StoredValue> update, TimeSpan? timeToLive = null,
        CancellationToken cancellationToken = default);
}

/// <summary>The value of a register.</summary>
/// <typeparam name="T">The type of the value.</typeparam>
/// <param name="Value">The value.</param>
/// <param name="Version">Grows with each change of the key, also after a deletion, an expiry or a restore.</param>
public sealed record Versioned<T>(T Value, long Version);
