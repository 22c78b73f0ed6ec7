using Medallion.Threading;
using Synod.Client;
using Synod.Client.Coordination;

namespace Synod.DistributedLock;

/// <summary>A lock with one holder.</summary>
internal sealed class ExclusiveLock(SynodClient client, string prefix, string name) : IDistributedLock
{
    private readonly Acquisition _lock = new(client, prefix + name, OwnershipMode.Exclusive);

    public string Name => name;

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
