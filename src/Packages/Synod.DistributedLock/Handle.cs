using Medallion.Threading;
using Synod.Client.Coordination;

namespace Synod.DistributedLock;

/// <summary>A lock that this process has.</summary>
internal sealed class Handle(Ownership held) : IDistributedSynchronizationHandle
{
    private readonly Lock _gate = new();
    private CancellationTokenSource? _lost;
    private CancellationTokenRegistration _forwarding;
    private CancellationTokenRegistration _atEndOfLease;
    private bool _isDisposed;

    /// <summary>In the DistributedLock family, unlocking does not cancel this token.</summary>
    public CancellationToken HandleLostToken
    {
        get
        {
            lock (_gate)
            {
                ObjectDisposedException.ThrowIf(_isDisposed, this);
                if (_lost is null)
                {
                    _lost = new CancellationTokenSource();
                    _forwarding = held.Lost.Register(_lost.Cancel);
                    _atEndOfLease = held.CancelAtEndOfLease(_lost);
                }
                return _lost.Token;
            }
        }
    }

    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    public ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _forwarding.Unregister();
            _atEndOfLease.Unregister();
        }
        return held.DisposeAsync();
    }
}
