namespace Synod.Client.Leases;

/// <summary>A lease with a count of its keys. A retired lease gets no new keys and ends with its last one.</summary>
internal sealed class SharedLease(RenewedLease lease)
{
    private readonly Lock _gate = new();
    private int _uses;
    private volatile bool _isRetired;

    public RenewedLease Lease => lease;

    public bool IsUsable => !_isRetired && !lease.Ended.IsCancellationRequested;

    /// <summary>Counts a new key, if the lease is usable.</summary>
    public bool TryUse()
    {
        lock (_gate)
        {
            if (!IsUsable)
            {
                return false;
            }
            _uses++;
            return true;
        }
    }

    /// <summary>Refuses new keys. The caller has a key that it releases later.</summary>
    public void Retire() => _isRetired = true;

    /// <summary>Counts a key less.</summary>
    /// <returns>Whether the caller must end the lease.</returns>
    public bool Release()
    {
        lock (_gate)
        {
            return --_uses == 0 && !IsUsable;
        }
    }
}
