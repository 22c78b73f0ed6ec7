using Microsoft.AspNetCore.Http;
using Synod.Api.Etcd.Hosting;
using Synod.KeyValue;
using Synod.Protocol.Grpc;
using ServingStatus = Synod.Protocol.Grpc.HealthCheckResponse.Types.ServingStatus;

namespace Synod.Api.Etcd.Services;

/// <summary>
/// The method <c>Watch</c> of the health service: sends the status at the start and after every change. Load balancers
/// and gRPC's clients use it to choose a member.
/// </summary>
internal sealed class HealthWatchMethod(
    INode node, LeaderRequirement leader, EtcdApiOptions options, TimeProvider time, CancellationToken closing)
    : ServerStreamMethod<HealthCheckRequest>(
        MaintenanceService.HealthName, "Watch", HealthCheckRequest.Parser, leader, options.MessageBytesMax, closing)
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);

    /// <inheritdoc/>
    public override bool WaitsForOthers => true;

    /// <inheritdoc/>
    protected override bool BeginsWithoutLeader => true;

    /// <inheritdoc/>
    protected override async Task<GrpcStatus> AnswerAsync(
        HealthCheckRequest request, HttpContext http, ApiContext context, CancellationToken ends)
    {
        ServingStatus? sent = null;
        while (true)
        {
            var now = request.Service.Length > 0 ? ServingStatus.ServiceUnknown : MaintenanceService.HealthOf(node);
            if (now != sent)
            {
                sent = now;
                await SendAsync(new HealthCheckResponse { Status = now }, http, context.Answer, ends)
                    .ConfigureAwait(false);
            }
            await Task.Delay(CheckInterval, time, ends).ConfigureAwait(false);
        }
    }
}
