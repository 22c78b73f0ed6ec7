using Medallion.Threading;
using Synod.Client;

namespace Synod.DistributedLock;

/// <summary>Creates the locks of the DistributedLock family on a cluster of Synod or etcd.</summary>
/// <param name="client">The cluster. The provider does not dispose it.</param>
/// <param name="prefix">The prefix of all keys.</param>
public sealed class SynodSynchronizationProvider(SynodClient client, string prefix = "locks/")
    : IDistributedLockProvider, IDistributedReaderWriterLockProvider, IDistributedSemaphoreProvider
{
    /// <inheritdoc/>
    public IDistributedLock CreateLock(string name) => new ExclusiveLock(client, prefix, Checked(name));

    /// <inheritdoc/>
    public IDistributedReaderWriterLock CreateReaderWriterLock(string name) =>
        new ReaderWriterLock(client, prefix, Checked(name));

    /// <inheritdoc/>
    public IDistributedSemaphore CreateSemaphore(string name, int maxCount)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(maxCount, 1);
        return new Semaphore(client, prefix, Checked(name), maxCount);
    }

    private static string Checked(string name) => name ?? throw new ArgumentNullException(nameof(name));
}
