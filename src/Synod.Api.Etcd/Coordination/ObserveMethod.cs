using Microsoft.AspNetCore.Http;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Services;
using Synod.Engine.Requests;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Coordination;

/// <summary>
/// The method <c>Observe</c>: sends the leader's key at the start and after every change. A slow client gets only the
/// latest state.
/// </summary>
internal sealed class ObserveMethod(
    LeaderRequirement leader, Func<Caller, OwnershipQueue> queueOf, ApiIdentity identity, EtcdApiOptions options,
    CancellationToken closing)
    : ServerStreamMethod<LeaderRequest>(
        ElectionService.Name, "Observe", LeaderRequest.Parser, leader, options.MessageBytesMax, closing)
{
    /// <inheritdoc/>
    public override bool WaitsForOthers => true;

    /// <inheritdoc/>
    protected override bool SendsHeadersFirst => true;

    /// <inheritdoc/>
    protected override async Task<GrpcStatus> AnswerAsync(
        LeaderRequest request, HttpContext http, ApiContext context, CancellationToken ends)
    {
        var (queue, name) = (queueOf(context.Caller), request.Name.Memory);
        var sentRevision = 0L;
        while (true)
        {
            var (leader, revision) = await queue.OwnerAsync(name, ends).ConfigureAwait(false);
            if (leader is not null && leader.ModRevision != sentRevision)
            {
                sentRevision = leader.ModRevision;
                await SendAsync(ElectionService.AnswerOf(leader, revision, identity), http, context.Answer, ends)
                    .ConfigureAwait(false);
            }
            await queue.Store
                .WaitForChangeAsync([OwnershipQueue.RangeOf(name.Span)], revision + 1, deletesOnly: false, ends)
                .ConfigureAwait(false);
        }
    }
}
