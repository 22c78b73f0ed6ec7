using System.Buffers;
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
        var command = LeaseCommands.Grant(request.ID == 0 ? NewId() : request.ID, request.TTL);
        return Command(command, answer, out refusal);
    }

    public IUnaryCall? Revoke(ReadOnlySpan<byte> message, PooledBuffer answer, out GrpcStatus refusal) =>
        RequestParser.Parse(LeaseRevokeRequest.Parser, message, out refusal) is { } request
            ? Command(LeaseCommands.Revoke(request.ID), answer, out refusal)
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

    private LeaseCommandCall? Command(byte[] command, PooledBuffer answer, out GrpcStatus refusal)
    {
        refusal = StoreErrors.StatusOf(CommandValidation.Validate(command, CommandLimits.Default));
        return refusal.IsOk ? new LeaseCommandCall(command, answer, identity, time) : null;
    }
}

/// <summary>Creates the commands that grant and revoke leases.</summary>
internal static class LeaseCommands
{
    private const int CommandBytesMax = 32;

    public static byte[] Grant(long id, long ttlSeconds)
    {
        var output = new ArrayBufferWriter<byte>(CommandBytesMax);
        var writer = new CommandWriter(output);
        writer.Begin();
        writer.LeaseGrant(new LeaseGrant(id, ttlSeconds));
        return output.WrittenSpan.ToArray();
    }

    public static byte[] Revoke(long id)
    {
        var output = new ArrayBufferWriter<byte>(CommandBytesMax);
        var writer = new CommandWriter(output);
        writer.Begin();
        writer.LeaseRevoke(id);
        return output.WrittenSpan.ToArray();
    }
}
