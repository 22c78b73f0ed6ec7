using System.Runtime.CompilerServices;
using Google.Protobuf;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using Synod.Api.Etcd.Services;
using Synod.Coordination;
using Synod.Engine.Requests;
using Synod.Hosting.Audit;
using Synod.KeyValue.Reads;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Coordination;

/// <summary>Implements the service <c>Election</c>.</summary>
internal sealed class ElectionService(OwnershipQueue queue, ApiIdentity identity)
{
    private static readonly GrpcStatus NoLeader = new(GrpcCode.Unknown, "election: no leader");
    private static readonly GrpcStatus NotLeader = new(GrpcCode.Unknown, "election: not leader");
    private static readonly GrpcStatus NoLeaderField = new(GrpcCode.Unknown, "\"leader\" field must be provided");

    public static GrpcMethod[] MethodsOf(GrpcService service, Func<Caller, ElectionService> of) =>
    [
        service.Waiting(
            "Campaign", CampaignRequest.Parser, (request, call, ends) => of(call.Caller).CampaignAsync(request, ends),
            static request => NameOf(request.Name), waitsForOthers: true),
        service.Waiting(
            "Proclaim", ProclaimRequest.Parser, (request, call, _) => of(call.Caller).ProclaimAsync(request),
            static request => KeyOf(request.Leader)),
        service.Waiting(
            "Leader", LeaderRequest.Parser, (request, call, ends) => of(call.Caller).LeaderAsync(request, ends),
            static request => NameOf(request.Name)),
        new ServerStreamMethod<LeaderRequest>(
            service, "Observe", LeaderRequest.Parser,
            (request, context, ends) => of(context.Caller).ObserveAsync(request.Name.Memory, ends))
        {
            WaitsForOthers = true,
            SendsHeadersFirst = true,
            SubjectOf = static request => NameOf(request.Name),
        },
        service.Waiting(
            "Resign", ResignRequest.Parser, (request, call, _) => of(call.Caller).ResignAsync(request),
            static request => KeyOf(request.Leader)),
    ];

    /// <summary>Waits until the caller is the leader.</summary>
    public async Task<IMessage> CampaignAsync(CampaignRequest request, CancellationToken cancelled)
    {
        var leader = await queue.AcquireAsync(
            request.Name.Memory, request.Lease, Checked(request.Value), NotLeader, cancelled).ConfigureAwait(false);
        return new CampaignResponse
        {
            Header = identity.Now.Header(leader.Revision),
            Leader = new LeaderKey
            {
                Name = request.Name,
                Key = UnsafeByteOperations.UnsafeWrap(leader.Key),
                Rev = leader.CreateRevision,
                Lease = leader.Lease,
            },
        };
    }

    private static AuditObject NameOf(ByteString name) => AuditObject.Of("name", name.Span);

    private static AuditObject KeyOf(LeaderKey? leader) =>
        AuditObject.Of("key", (leader?.Key ?? ByteString.Empty).Span);

    /// <summary>Changes the leader's value, if the given leadership has not ended.</summary>
    private async Task<IMessage> ProclaimAsync(ProclaimRequest request)
    {
        var leader = EntryOf(request.Leader);
        if (leader.Lease != 0 && ResumedElections.LostLeaseOf(leader.Key.Span, leader.Lease) != 0)
        {
            throw new CallRefusedException(ResumedElections.Refusal);
        }
        var outcome = await queue.PutAsync(leader, Checked(request.Value)).ConfigureAwait(false);
        return outcome.Succeeded
            ? new ProclaimResponse { Header = identity.Now.Header(outcome.Revision) }
            : throw new CallRefusedException(NotLeader);
    }

    private async Task<IMessage> LeaderAsync(LeaderRequest request, CancellationToken cancelled)
    {
        var (leader, revision) = await queue.OwnerAsync(request.Name.Memory, cancelled).ConfigureAwait(false);
        return leader is null ? throw new CallRefusedException(NoLeader) : AnswerOf(leader, revision);
    }

    /// <summary>Ends the given leadership. Succeeds also if it has already ended.</summary>
    public async Task<IMessage> ResignAsync(ResignRequest request)
    {
        var outcome = await queue.RemoveAsync(EntryOf(request.Leader)).ConfigureAwait(false);
        return new ResignResponse { Header = identity.Now.Header(outcome.Revision) };
    }

    /// <summary>The leader's key at the start and after every change. A slow client gets only the latest one.</summary>
    private async IAsyncEnumerable<IMessage> ObserveAsync(
        ReadOnlyMemory<byte> name, [EnumeratorCancellation] CancellationToken ends)
    {
        var sentRevision = 0L;
        while (true)
        {
            var (leader, revision) = await queue.OwnerAsync(name, ends).ConfigureAwait(false);
            if (leader is not null && leader.ModRevision != sentRevision)
            {
                sentRevision = leader.ModRevision;
                var answer = AnswerOf(leader, revision);
                yield return answer;
                answer.Kv = null; // The enumerator keeps its last answer during the wait, and no budget counts it.
            }
            await queue.WaitForChangeAsync(name, revision, ends).ConfigureAwait(false);
        }
    }

    private LeaderResponse AnswerOf(StoredKeyValue leader, long revision) =>
        new() { Header = identity.Now.Header(revision), Kv = OutcomeAnswers.KeyValueOf(leader) };

    private static ReadOnlyMemory<byte> Checked(ByteString value) =>
        QueueKeys.IsMark(value.Span) ? throw new CallRefusedException(MarkedValues.Refusal) : value.Memory;

    private static QueueEntry EntryOf(LeaderKey? leader) => leader is null
        ? throw new CallRefusedException(NoLeaderField)
        : new QueueEntry(leader.Key.Memory, leader.Rev, leader.Lease, 0);
}
