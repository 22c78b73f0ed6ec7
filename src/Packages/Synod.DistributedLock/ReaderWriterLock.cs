using Medallion.Threading;
using Synod.Client;
using Synod.Client.Coordination;

namespace Synod.DistributedLock;

/// <summary>A lock with one writer or several readers. A waiting writer comes before later readers.</summary>
internal sealed class ReaderWriterLock(SynodClient client, string prefix, string name) : IDistributedReaderWriterLock
{
    private readonly Acquisition _read = new(client, prefix + name, OwnershipMode.Reader);
    private readonly Acquisition _write = new(client, prefix + name, OwnershipMode.Exclusive);

    public string Name => name;

    public IDistributedSynchronizationHandle? TryAcquireReadLock(
        TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        _read.Try(timeout, cancellationToken);

    public IDistributedSynchronizationHandle AcquireReadLock(
        TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        _read.Acquire(timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle?> TryAcquireReadLockAsync(
        TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        _read.TryAsync(timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle> AcquireReadLockAsync(
        TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        _read.AcquireAsync(timeout, cancellationToken);

    public IDistributedSynchronizationHandle? TryAcquireWriteLock(
        TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        _write.Try(timeout, cancellationToken);

    public IDistributedSynchronizationHandle AcquireWriteLock(
        TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        _write.Acquire(timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle?> TryAcquireWriteLockAsync(
        TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        _write.TryAsync(timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle> AcquireWriteLockAsync(
        TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        _write.AcquireAsync(timeout, cancellationToken);
}
