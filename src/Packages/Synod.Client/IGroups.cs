namespace Synod.Client;

/// <summary>Shows which processes are alive. A member that dies leaves its group when its lease ends.</summary>
public interface IGroups
{
    /// <summary>
    /// Joins a group. If the name is taken, for example by the previous run of this process, it is replaced.
    /// </summary>
    /// <param name="group">The name of the group.</param>
    /// <param name="member">The name of this member, without <c>/</c>.</param>
    /// <param name="value">What the others see, for example the address of this process.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The membership. Dispose it to leave.</returns>
    /// <exception cref="SynodException">No server answered in time.</exception>
    Task<IHeldLock> JoinAsync(
        string group, string member, StoredValue value, CancellationToken cancellationToken = default);

    /// <summary>Lists the members, in the order of their names. Their keys are the names.</summary>
    /// <exception cref="SynodException">No server answered in time.</exception>
    Task<IReadOnlyList<KeyEntry>> ListAsync(string group, CancellationToken cancellationToken = default);

    /// <summary>
    /// Returns the present members, and all members after each change. Changes are skipped only if the store no longer
    /// has their history.
    /// </summary>
    /// <exception cref="SynodException">No server answered in time.</exception>
    IAsyncEnumerable<IReadOnlyList<KeyEntry>> ObserveAsync(
        string group, CancellationToken cancellationToken = default);
}
