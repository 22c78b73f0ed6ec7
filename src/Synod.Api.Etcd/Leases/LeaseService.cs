using Google.Protobuf;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using Synod.Api.Etcd.Services;
using Synod.Coordination;
using Synod.KeyValue.Commands;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Leases;

/// <summary>Parses and validates the unary requests of the service <c>Lease</c>.</summary>
internal sealed class LeaseService(ApiIdentity identity, TimeProvider time)
{
    public const string Name = "etcdserverpb.Lease";

    public IUnaryCall? Grant(ReadOnlySpan<byte> message, PooledBuffer answer, out GrpcStatus refusal)
    {
        if (RequestParser.Parse(LeaseGrantRequest.Parser, message, out refusal) is not { } request)
        {
            return null;
        }
        var grant = new LeaseGrant(request.ID == 0 ? NewId() : request.ID, request.TTL);
        return Command(writer => writer.LeaseGrant(grant), answer, out refusal);
    }

    public IUnaryCall? Revoke(ReadOnlySpan<byte> message, PooledBuffer answer, out GrpcStatus refusal) =>
        RequestParser.Parse(LeaseRevokeRequest.Parser, message, out refusal) is { } request
            ? Command(writer => writer.LeaseRevoke(request.ID), answer, out refusal)
            : null;

    public IUnaryCall? Leases(ReadOnlySpan<byte> message, PooledBuffer answer, out GrpcStatus refusal) =>
        RequestParser.Parse(LeaseLeasesRequest.Parser, message, out refusal) is not null
            ? new LeasesCall(answer, identity)
            : null;

    /// <summary>
    /// Creates a random positive id for a lease whose request has none. Collisions are not checked, because they are
    /// very unlikely. After a collision, the grant fails because the lease exists.
    /// </summary>
    public static long NewId() => Random.Shared.NextInt64(QueueKeys.ChosenLeaseMin, long.MaxValue);

    private LeaseCommandCall? Command(Action<CommandWriter> operation, PooledBuffer answer, out GrpcStatus refusal)
    {
        var command = CommandWriter.Create(operation);
        refusal = StoreErrors.StatusOf(CommandValidation.Validate(command, CommandLimits.Default));
        return refusal.IsOk ? new LeaseCommandCall(command, answer, identity, time) : null;
    }
}
