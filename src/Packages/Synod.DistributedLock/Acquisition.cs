using Medallion.Threading;
using Synod.Client;
using Synod.Client.Coordination;

namespace Synod.DistributedLock;

/// <summary>
/// Waits for a lock as the DistributedLock family does: a timeout of 0 does not wait, null waits forever.
/// </summary>
internal sealed class Acquisition(SynodClient client, string key, OwnershipMode mode)
{
    public async ValueTask<IDistributedSynchronizationHandle?> TryAsync(
        TimeSpan timeout, CancellationToken cancellationToken)
    {
        var held = await client.Queue.TryEnterAsync(key, default, mode, timeout, cancellationToken)
            .ConfigureAwait(false);
        return held is null ? null : new Handle(held);
    }

    public async ValueTask<IDistributedSynchronizationHandle> AcquireAsync(
        TimeSpan? timeout, CancellationToken cancellationToken) =>
        await TryAsync(timeout ?? Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(false)
            ?? throw new TimeoutException($"{key} was not free within {timeout}.");

    public IDistributedSynchronizationHandle? Try(TimeSpan timeout, CancellationToken cancellationToken) =>
        TryAsync(timeout, cancellationToken).AsTask().GetAwaiter().GetResult();

    public IDistributedSynchronizationHandle Acquire(TimeSpan? timeout, CancellationToken cancellationToken) =>
        AcquireAsync(timeout, cancellationToken).AsTask().GetAwaiter().GetResult();
}
