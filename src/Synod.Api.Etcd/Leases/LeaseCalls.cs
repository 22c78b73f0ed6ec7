using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using Synod.Api.Etcd.Services;
using Synod.Contracts;
using Synod.KeyValue;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Outcomes;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Leases;

/// <summary>A request that grants or revokes a lease.</summary>
internal sealed class LeaseCommandCall(
    ReadOnlyMemory<byte> command, PooledBuffer answer, ApiIdentity identity, TimeProvider time)
    : WriteCall(command, answer)
{
    private readonly long _since = time.GetTimestamp();

    /// <inheritdoc/>
    protected override GrpcStatus Answer(Outcome outcome, OrderedStore store, PooledBuffer answer)
    {
        switch (outcome)
        {
            case ErrorOutcome error:
                return StoreErrors.StatusOf(error.Error);
            case LeaseGrantOutcome grant:
                // The time to live began when the grant was applied, which this node may learn much later.
                var seconds = LeaseAnswer.Granted(grant.TtlSeconds).SecondsLeft(time.GetElapsedTime(_since));
                if (seconds == 0)
                {
                    return EtcdErrors.TimedOut;
                }
                AnswerWriter.Frame(answer, new LeaseGrantResponse
                {
                    Header = identity.Now.Header(grant.Revision),
                    ID = grant.Id,
                    TTL = seconds,
                });
                return GrpcStatus.Ok;
            case LeaseRevokeOutcome revoke:
                AnswerWriter.Frame(answer, new LeaseRevokeResponse { Header = identity.Now.Header(revoke.Revision) });
                return GrpcStatus.Ok;
            default:
                return new GrpcStatus(GrpcCode.Internal, $"etcdserver: no answer for {outcome.GetType().Name}");
        }
    }
}

/// <summary>A request for the list of leases.</summary>
internal sealed class LeasesCall(PooledBuffer answer, ApiIdentity identity) : ReadCall(linearizable: true, answer)
{
    private const int LeasesField = 2;
    private const int IdField = 1;

    /// <inheritdoc/>
    protected override GrpcStatus Answer(OrderedStore store, PooledBuffer answer)
    {
        var (frame, rights) = (AnswerWriter.BeginFrame(answer), store.Access.RightsOf(Caller));
        AnswerWriter.Header(answer, identity.Now, store.CurrentRevision);
        foreach (var id in store.LeaseIds().Where(id => rights.MayListLease(id, store)))
        {
            ProtobufWriter.Header(answer, LeasesField, ProtobufWriter.SizeOfField(IdField, id));
            ProtobufWriter.Field(answer, IdField, id);
        }
        AnswerWriter.EndFrame(answer, frame);
        return GrpcStatus.Ok;
    }
}
