using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Services;
using Synod.Coordination;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Outcomes;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Leases;

/// <summary>Implements the service <c>Lease</c>.</summary>
internal sealed class LeaseService(LeaseRenewals renewals, ApiIdentity identity, TimeProvider time)
{
    public GrpcMethod[] MethodsOf(GrpcService service) =>
    [
        service.Unary("LeaseGrant", LeaseGrantRequest.Parser, Grant),
        service.Unary("LeaseRevoke", LeaseRevokeRequest.Parser, Revoke),
        new KeepAliveMethod(service, renewals, identity),
        service.Waiting(
            "LeaseTimeToLive", LeaseTimeToLiveRequest.Parser,
            new TimeToLiveReader(service.Node, identity, time).TimeToLiveAsync,
            static request => CallAudit.SubjectOfLease(request.ID)),
        service.Unary("LeaseLeases", LeaseLeasesRequest.Parser, (_, answer) => new LeasesCall(answer, identity)),
    ];

    /// <summary>
    /// Creates a random positive id for a lease whose request has none. Collisions are not checked, because they are
    /// very unlikely. After a collision, the grant fails because the lease exists.
    /// </summary>
    public static long NewId() => Random.Shared.NextInt64(QueueKeys.ChosenLeaseMin, long.MaxValue);

    private MessageWriteCall<LeaseGrantOutcome> Grant(LeaseGrantRequest request, PooledBuffer answer)
    {
        var wanted = new LeaseGrant(request.ID == 0 ? NewId() : request.ID, request.TTL);
        var since = time.GetTimestamp();
        return new(CommandWriter.Create(writer => writer.LeaseGrant(wanted)), answer, grant =>
            // The time to live began when the grant was applied, which this node may learn much later.
            LeaseAnswer.Granted(grant.TtlSeconds).SecondsLeft(time.GetElapsedTime(since)) is not 0 and var seconds
                ? new LeaseGrantResponse { Header = identity.Now.Header(grant.Revision), ID = grant.Id, TTL = seconds }
                : null);
    }

    private MessageWriteCall<LeaseRevokeOutcome> Revoke(LeaseRevokeRequest request, PooledBuffer answer) => new(
        CommandWriter.Create(writer => writer.LeaseRevoke(request.ID)), answer,
        revoke => new LeaseRevokeResponse { Header = identity.Now.Header(revoke.Revision) })
    {
        Lease = request.ID,
    };
}
