namespace Synod.Client.Coordination;

/// <summary>Locks: an <see cref="OwnershipQueue"/> without values.</summary>
internal sealed class LockStore(OwnershipQueue queue) : ILocks
{
    public async Task<IHeldLock> AcquireAsync(string name, CancellationToken cancellationToken = default) =>
        await queue.EnterAsync(name, default, cancellationToken).ConfigureAwait(false);

    public async Task<IHeldLock?> TryAcquireAsync(string name, CancellationToken cancellationToken = default) =>
        await queue.TryEnterAsync(name, default, OwnershipMode.Exclusive, TimeSpan.Zero, cancellationToken)
            .ConfigureAwait(false);
}
