using Google.Protobuf;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Leases;
using Synod.Api.Etcd.Protocol;
using Synod.Api.Etcd.Services;
using Synod.Engine.Requests;
using Synod.KeyValue;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Coordination;

/// <summary>Creates all methods of leases, locks and elections.</summary>
internal sealed class CoordinationMethods
{
    private readonly CancellationToken _closing;
    private readonly INode _node;
    private readonly LeaderRequirement _leader;
    private readonly EtcdApiOptions _options;

    public CoordinationMethods(
        INode node, LeaderRequirement leader, ApiIdentity identity, EtcdApiOptions options, TimeProvider time,
        CancellationToken closing)
    {
        _closing = closing;
        _leader = leader;
        _node = node;
        _options = options;
        var leases = new LeaseService(identity, time);
        var renewals = new LeaseRenewals(node, time);
        All =
        [
            Unary(LeaseService.Name, "LeaseGrant", leases.Grant),
            Unary(LeaseService.Name, "LeaseRevoke", leases.Revoke),
            new KeepAliveMethod(leader, renewals, identity, options, closing),
            Waiting(LeaseService.Name, "LeaseTimeToLive", LeaseTimeToLiveRequest.Parser,
                caller => Times(caller).TimeToLiveAsync),
            Unary(LeaseService.Name, "LeaseLeases", leases.Leases),
            Waiting(LockService.Name, "Lock", LockRequest.Parser, caller => Locks(caller).LockAsync,
                waitsForOthers: true),
            Waiting(LockService.Name, "Unlock", UnlockRequest.Parser, caller => Locks(caller).UnlockAsync),
            Waiting(
                ElectionService.Name, "Campaign", CampaignRequest.Parser, caller => Elections(caller).CampaignAsync,
                waitsForOthers: true),
            Waiting(ElectionService.Name, "Proclaim", ProclaimRequest.Parser, caller => Elections(caller).ProclaimAsync),
            Waiting(ElectionService.Name, "Leader", LeaderRequest.Parser, caller => Elections(caller).LeaderAsync),
            new ObserveMethod(leader, Queue, identity, options, closing),
            Waiting(ElectionService.Name, "Resign", ResignRequest.Parser, caller => Elections(caller).ResignAsync),
        ];

        OwnershipQueue Queue(Caller caller) => new(new StoreAccess(node, caller), renewals, time);
        TimeToLiveReader Times(Caller caller) => new(node, new StoreAccess(node, caller), identity, time);
        LockService Locks(Caller caller) => new(Queue(caller), identity);
        ElectionService Elections(Caller caller) => new(Queue(caller), identity);
    }

    public IReadOnlyList<GrpcMethod> All { get; }

    private UnaryMethod Unary(string service, string name, BeginUnary begin, bool waitsForOthers = false) =>
        new(service, name, _node, _leader, _options, begin, waitsForOthers);

    private UnaryMethod Waiting<T>(
        string service, string name, MessageParser<T> parser,
        Func<Caller, Func<T, CancellationToken, Task<IMessage>>> workOf, bool waitsForOthers = false)
        where T : class, IMessage<T> =>
        Unary(
            service, name,
            (message, answer, out refusal) => RequestParser.Parse(parser, message, out refusal) is { } request
                ? new WaitingCall((call, cancelled) => workOf(call.Caller)(request, cancelled), answer, _closing)
                : null,
            waitsForOthers);
}
