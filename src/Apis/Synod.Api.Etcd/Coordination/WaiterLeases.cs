using Synod.Api.Etcd.Leases;
using Synod.Engine.Requests;

namespace Synod.Api.Etcd.Coordination;

/// <summary>
/// The leases of the calls that wait on this member. All calls with one lease share one <see cref="WaiterLease"/>,
/// because each of its renewals lists the keys of the lease.
/// </summary>
internal sealed class WaiterLeases(LeaseRenewals renewals, TimeProvider time)
{
    private readonly Lock _gate = new();

    /// <summary>Each value has a waiting call. A renewal needs the rights of a caller, so that is in the key.</summary>
    private readonly Dictionary<(long Lease, Caller Caller), WaiterLease> _leases = [];

    /// <summary>Keeps the lease of a call alive until <see cref="Remove"/>.</summary>
    public void Add(StoreAccess access, QueueEntry waiter)
    {
        WaiterLease? lease;
        bool isNew;
        lock (_gate)
        {
            isNew = !_leases.TryGetValue((waiter.Lease, access.Caller), out lease);
            lease ??= new WaiterLease(access, renewals, time, waiter.Lease);
            lease.Add(waiter.Key);
            _leases[(waiter.Lease, access.Caller)] = lease;
        }
        if (isNew)
        {
            _ = lease.KeepAliveAsync();
        }
    }

    public void Remove(StoreAccess access, QueueEntry waiter)
    {
        WaiterLease lease;
        lock (_gate)
        {
            lease = _leases[(waiter.Lease, access.Caller)];
            lease.Remove(waiter.Key);
            if (lease.HasWaiters)
            {
                return;
            }
            _leases.Remove((waiter.Lease, access.Caller));
        }
        lease.Dispose();
    }
}
