using Google.Protobuf;
using Synod.Api.Etcd.Coordination;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Leases;
using Synod.Api.Etcd.Services;
using Synod.Engine.Requests;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Outcomes;
using Synod.Protocol.Etcd;
using Synod.Simulation.Nodes;
using Synod.Simulator.Apis;

namespace Synod.Simulator.Locks;

/// <summary>The services of etcd's API in one process. They get parsed requests instead of a socket.</summary>
internal sealed class LockMember
{
    private readonly LeaseRenewals _renewals;
    private readonly OwnershipQueue _queue;
    private readonly LockService _locks;
    private readonly ElectionService _elections;
    private readonly KvService _keys;

    public LockMember(Life life)
    {
        var node = life.KeyValue!;
        var time = new ProcessTime(life);
        var identity = new ApiIdentity(node);
        Life = life;
        _renewals = new LeaseRenewals(node, time);
        _queue = new OwnershipQueue(new StoreAccess(node, Caller.Anonymous), new WaiterLeases(_renewals, time), time);
        _locks = new LockService(_queue, identity);
        _elections = new ElectionService(_queue, identity);
        _keys = new KvService(node, identity, new EtcdApiOptions());
    }

    public Life Life { get; }

    /// <summary>Creates the call for a request. It writes its answer to the buffer.</summary>
    public IUnaryCall CallOf(IMessage request, PooledBuffer answer) => request switch
    {
        TxnRequest => _keys.Txn(request.ToByteArray(), answer, out _)!,
        RangeRequest => _keys.Range(request.ToByteArray(), answer, out _)!,
        DeleteRangeRequest => _keys.DeleteRange(request.ToByteArray(), answer, out _)!,
        _ => new WaitingCall((_, cancelled) => RunAsync(request, cancelled), answer, CancellationToken.None),
    };

    private async Task<IMessage> RunAsync(IMessage request, CancellationToken cancelled)
    {
        switch (request)
        {
            case LockRequest wanted:
                return await _locks.LockAsync(wanted, cancelled);
            case UnlockRequest unlock:
                return await _locks.UnlockAsync(unlock);
            case CampaignRequest campaign:
                return await _elections.CampaignAsync(campaign, cancelled);
            case ResignRequest resign:
                return await _elections.ResignAsync(resign);
            case LeaseGrantRequest grant:
                await _queue.Store.WriteAsync<LeaseGrantOutcome>(
                    writer => writer.LeaseGrant(new LeaseGrant(grant.ID, grant.TTL)));
                return new LeaseGrantResponse();
            case LeaseRevokeRequest revoke:
                await _queue.Store.WriteAsync<LeaseRevokeOutcome>(writer => writer.LeaseRevoke(revoke.ID));
                return new LeaseRevokeResponse();
            default:
                var renewal = await _renewals.RenewAsync(((LeaseKeepAliveRequest)request).ID);
                CallRefusedException.ThrowUnlessOk(renewal.Status);
                return new LeaseKeepAliveResponse { TTL = renewal.TtlSeconds };
        }
    }
}
