using Google.Protobuf;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using Synod.KeyValue;
using Synod.KeyValue.Alarms;
using Synod.KeyValue.Commands;
using Synod.Protocol.Etcd;
using Synod.Protocol.Grpc;

namespace Synod.Api.Etcd.Services;

/// <summary>Parses the requests of the service <c>Maintenance</c> and of the gRPC health service.</summary>
internal sealed class MaintenanceService(
    INode node, ApiIdentity identity, TimeProvider time, Func<StoreSize, long> quotaOf)
{
    public const string Name = "etcdserverpb.Maintenance";

    /// <summary>The standard gRPC service for health probes.</summary>
    public const string HealthName = "grpc.health.v1.Health";

    private const string NoLeader = "etcdserver: no leader";

    /// <summary>Returns the status of this member.</summary>
    public IUnaryCall? Status(ReadOnlySpan<byte> message, PooledBuffer answer, out GrpcStatus refusal) =>
        RequestParser.Parse(StatusRequest.Parser, message, out refusal) is not null
            ? new MessageReadCall(linearizable: false, answer, StatusOf)
            : null;

    /// <summary>Returns a checksum of the keys up to a revision.</summary>
    public IUnaryCall? HashKv(ReadOnlySpan<byte> message, PooledBuffer answer, out GrpcStatus refusal) =>
        RequestParser.Parse(HashKVRequest.Parser, message, out refusal) is { } request
            ? new HashKvCall(request.Revision, answer, identity)
            : null;

    /// <summary>
    /// Returns a checksum over the effects of all applied commands. It is equal on members that applied the same
    /// commands.
    /// </summary>
    public IUnaryCall? Hash(ReadOnlySpan<byte> message, PooledBuffer answer, out GrpcStatus refusal) =>
        RequestParser.Parse(HashRequest.Parser, message, out refusal) is null ? null : LocalRead(
            answer, store => new HashResponse
            {
                Header = identity.Now.Header(store.CurrentRevision),
                Hash = HashOf(store.EffectSum),
            });

    /// <summary>Shortens a checksum to 32 bits. A result of 0 becomes 1, because clients read 0 as "no hash".</summary>
    private static uint HashOf(ulong sum) => (uint)(sum ^ (sum >> 32)) is var hash and not 0 ? hash : 1;

    /// <summary>Does nothing, because the store reuses free space without defragmentation.</summary>
    public IUnaryCall? Defragment(ReadOnlySpan<byte> message, PooledBuffer answer, out GrpcStatus refusal) =>
        RequestParser.Parse(DefragmentRequest.Parser, message, out refusal) is null ? null : LocalRead(
            answer, store => new DefragmentResponse { Header = identity.Now.Header(store.CurrentRevision) });

    /// <summary>
    /// Lists the alarms, or raises or clears one. An alarm raised here affects the whole cluster until it is cleared. A
    /// NOSPACE alarm that a member reports about itself ends when it has space again.
    /// </summary>
    public IUnaryCall? Alarm(ReadOnlySpan<byte> message, PooledBuffer answer, out GrpcStatus refusal)
    {
        if (RequestParser.Parse(AlarmRequest.Parser, message, out refusal) is not { } request)
        {
            return null;
        }
        if (request.Action == AlarmRequest.Types.AlarmAction.Get)
        {
            // The read is linearizable, so the list contains every alarm raised before.
            return new MessageReadCall(linearizable: true, answer, store => AlarmsOf(store, request.Alarm));
        }
        var command = AlarmList.Command(request);
        refusal = request.Action
            is not (AlarmRequest.Types.AlarmAction.Activate or AlarmRequest.Types.AlarmAction.Deactivate)
            ? EtcdErrors.UnknownAlarm
            : StoreErrors.StatusOf(CommandValidation.Validate(command, CommandLimits.Default));
        return refusal.IsOk ? new AlarmChangeCall(command, answer, identity) : null;
    }

    /// <summary>Refuses a downgrade, because the versions of etcd do not name those of Synod.</summary>
    public static IUnaryCall? Downgrade(ReadOnlySpan<byte> message, PooledBuffer answer, out GrpcStatus refusal)
    {
        refusal = EtcdErrors.NoDowngrade;
        return null;
    }

    /// <summary>Transfers leadership to another member.</summary>
    public IUnaryCall? MoveLeader(ReadOnlySpan<byte> message, PooledBuffer answer, out GrpcStatus refusal) =>
        RequestParser.Parse(MoveLeaderRequest.Parser, message, out refusal) is { } request
            ? new MoveLeaderCall(request.TargetID, answer, identity, time)
            : null;

    /// <summary>Tells a health probe whether this member serves clients.</summary>
    public IUnaryCall? Check(ReadOnlySpan<byte> message, PooledBuffer answer, out GrpcStatus refusal)
    {
        if (RequestParser.Parse(HealthCheckRequest.Parser, message, out refusal) is not { } request)
        {
            return null;
        }
        if (request.Service.Length > 0)
        {
            refusal = new GrpcStatus(GrpcCode.NotFound, "unknown service");
            return null;
        }
        return LocalRead(answer, _ => new HealthCheckResponse { Status = HealthOf(node) });
    }

    public static HealthCheckResponse.Types.ServingStatus HealthOf(INode node) =>
        node.Status is { Serving: true, Fault: null }
            ? HealthCheckResponse.Types.ServingStatus.Serving
            : HealthCheckResponse.Types.ServingStatus.NotServing;

    /// <summary>A request that this member answers from its own state.</summary>
    private static MessageReadCall LocalRead(PooledBuffer answer, Func<OrderedStore, IMessage> make) =>
        new(linearizable: false, answer, make) { NeedsNoUser = true };

    private AlarmResponse AlarmsOf(OrderedStore store, AlarmType kind) => new()
    {
        Header = identity.Now.Header(store.CurrentRevision),
        Alarms = { AlarmList.Of(node, identity, store).Where(alarm => kind == AlarmType.None || alarm.Alarm == kind) },
    };

    private StatusResponse StatusOf(OrderedStore store)
    {
        var status = node.Status;
        var shown = new StatusResponse
        {
            Header = identity.Now.Header(store.CurrentRevision),
            Version = ProtocolVersion.Server,
            DbSize = store.Size.TotalBytes,
            DbSizeInUse = store.Size.TotalUsedBytes,
            DbSizeQuota = quotaOf(store.Size),
            Leader = identity.PublicIdOf(status.Leader),
            RaftIndex = status.ChosenUpTo.Number,
            RaftAppliedIndex = status.AppliedUpTo.Number,
            RaftTerm = status.Ballot.Round,
            IsLearner = node.Members.Any(member => member.Id == status.Self && member.IsLearner),
            StorageVersion = ProtocolVersion.Storage,
            DowngradeInfo = new DowngradeInfo(), // No downgrade is in progress.
        };
        if (status.Leader == Paxos.NodeId.None)
        {
            shown.Errors.Add(NoLeader);
        }
        foreach (var alarm in AlarmList.Of(node, identity, store))
        {
            shown.Errors.Add($"memberID:{alarm.MemberID} alarm:{AlarmList.NameOf(alarm.Alarm)}");
        }
        if (status.Fault is not null)
        {
            shown.Errors.Add(status.Fault);
        }
        return shown;
    }
}
