using Medallion.Threading;
using Synod.Client;
using Synod.Client.Coordination;

namespace Synod.DistributedLock;

/// <summary>A lock with several holders.</summary>
internal sealed class Semaphore(SynodClient client, string prefix, string name, int maxCount) : IDistributedSemaphore
{
    /// <summary>A lock of the same name is another one.</summary>
    private const string Ending = "#semaphore";

    private readonly Acquisition _lock = new(client, prefix + name + Ending, new OwnershipMode(maxCount));

    public string Name => name;

    public int MaxCount => maxCount;

    public IDistributedSynchronizationHandle? TryAcquire(
        TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        _lock.Try(timeout, cancellationToken);

    public IDistributedSynchronizationHandle Acquire(
        TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        _lock.Acquire(timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle?> TryAcquireAsync(
        TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        _lock.TryAsync(timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle> AcquireAsync(
        TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        _lock.AcquireAsync(timeout, cancellationToken);
}
