using Synod.Client.Etcd;
using Synod.Coordination;
using Synod.Primitives.Leases;
using Synod.Protocol.Etcd;

namespace Synod.Client.Leases;

/// <summary>Creates and ends leases.</summary>
internal static class LeaseRequests
{
    /// <summary>Creates a lease. Each attempt has a new id; a lease whose answer was lost expires unused.</summary>
    /// <returns>The answer, and the start of the attempt that got it.</returns>
    /// <exception cref="SynodException">No server answered in time.</exception>
    public static async Task<(LeaseGrantResponse Answer, LeaseStart Sent)> GrantAsync(
        this Requests requests, TimeSpan timeToLive, CancellationToken cancellation)
    {
        var seconds = (long)Math.Ceiling(timeToLive.TotalSeconds);
        var sent = LeaseStart.Now;
        try
        {
            var answer = await requests.ChangeRepeatedlyAsync(
                (invoker, options) =>
                {
                    sent = LeaseStart.Now;
                    var id = Random.Shared.NextInt64(QueueKeys.ChosenLeaseMin, long.MaxValue);
                    return new Lease.LeaseClient(invoker).LeaseGrantAsync(new() { ID = id, TTL = seconds }, options);
                },
                cancellation).ConfigureAwait(false);
            return (answer, sent);
        }
        catch (EtcdException e)
        {
            throw requests.Translate(e);
        }
    }

    /// <summary>Ends a lease. After a failure the lease is gone already, or it expires by itself.</summary>
    public static Task<bool> TryRevokeAsync(this Requests requests, long id, CancellationToken cancellation) =>
        requests.TryCleanUpAsync(
            (invoker, options) => new Lease.LeaseClient(invoker).LeaseRevokeAsync(new() { ID = id }, options),
            cancellation);
}
