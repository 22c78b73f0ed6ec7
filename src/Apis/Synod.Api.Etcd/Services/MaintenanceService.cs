using Google.Protobuf;
using Synod.Api.Etcd.Coordination;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using Synod.KeyValue;
using Synod.KeyValue.Outcomes;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Services;

/// <summary>Implements the service <c>Maintenance</c>.</summary>
internal sealed class MaintenanceService(
    INode node, ApiIdentity identity, TimeProvider time, Func<StoreSize, long> quotaOf, Action snapshotSent)
{
    private readonly MaintenanceCalls _calls = new(node, identity, time);

    public GrpcMethod[] MethodsOf(GrpcService service) =>
    [
        service.Unary("Status", StatusRequest.Parser, (_, answer) => new MessageReadCall(false, answer, StatusOf)),
        service.Unary("HashKV", HashKVRequest.Parser, InSteps<HashKVRequest>(_calls.HashKvAsync)),
        service.Unary("Hash", HashRequest.Parser, (_, answer) => MessageReadCall.Local(answer, HashOf)),
        // It does nothing, because the store reuses free space without defragmentation.
        service.Unary("Defragment", DefragmentRequest.Parser, (_, answer) => MessageReadCall.Local(
            answer, store => new DefragmentResponse { Header = identity.Now.Header(store.CurrentRevision) })),
        service.Unary("Alarm", AlarmRequest.Parser, Alarm),
        new UnaryMethod(service, "Downgrade", Downgrade),
        service.Unary("MoveLeader", MoveLeaderRequest.Parser, InSteps<MoveLeaderRequest>(_calls.MoveLeaderAsync)),
        new ServerStreamMethod<SnapshotRequest>(
            service, "Snapshot", SnapshotRequest.Parser,
            (_, context, ends) => new SnapshotFile(node, identity, snapshotSent).ReadAsync(context, ends)),
    ];

    /// <summary>These calls end by themselves, so only their deadline abandons them.</summary>
    private static Func<T, PooledBuffer, IUnaryCall> InSteps<T>(Func<T, CancellationToken, Task<IMessage>> work) =>
        (request, answer) =>
            new WaitingCall((_, ends) => work(request, ends), answer, CancellationToken.None) { MayWaitLong = false };

    /// <summary>Refuses a downgrade, because the versions of etcd do not name those of Synod.</summary>
    private static IUnaryCall? Downgrade(ReadOnlySpan<byte> message, PooledBuffer answer, out GrpcStatus refusal)
    {
        refusal = EtcdErrors.NoDowngrade;
        return null;
    }

    /// <summary>
    /// A checksum over the effects of all applied commands. It is equal on members that applied the same commands. A
    /// result of 0 becomes 1, because clients read 0 as "no hash".
    /// </summary>
    private HashResponse HashOf(OrderedStore store) => new()
    {
        Header = identity.Now.Header(store.CurrentRevision),
        Hash = Math.Max(1, (uint)(store.EffectSum ^ (store.EffectSum >> 32))),
    };

    /// <summary>
    /// Lists the alarms, or raises or clears one. An alarm raised here affects the whole cluster until it is cleared. A
    /// NOSPACE alarm that a member reports about itself ends when it has space again.
    /// </summary>
    private IUnaryCall Alarm(AlarmRequest request, PooledBuffer answer) => request.Action switch
    {
        // The read is linearizable, so the list contains every alarm raised before.
        AlarmRequest.Types.AlarmAction.Get =>
            new MessageReadCall(linearizable: true, answer, store => AlarmsOf(store, request.Alarm)),
        AlarmRequest.Types.AlarmAction.Activate or AlarmRequest.Types.AlarmAction.Deactivate =>
            new MessageWriteCall<AlarmOutcome>(AlarmList.Command(request), answer, AlarmsOf),
        _ => throw new CallRefusedException(EtcdErrors.UnknownAlarm),
    };

    private AlarmResponse AlarmsOf(AlarmOutcome changed) => new()
    {
        Header = identity.Now.Header(changed.Revision),
        Alarms = { changed.Alarms.Select(a => new AlarmMember { MemberID = a.Member, Alarm = (AlarmType)a.Kind }) },
    };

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
            shown.Errors.Add(EtcdErrors.NoLeader.Message);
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
