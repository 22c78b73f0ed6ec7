using System.Runtime.CompilerServices;
using Google.Protobuf;
using Synod.Api.Etcd.Coordination;
using Synod.Api.Etcd.Hosting;
using Synod.KeyValue;
using Synod.Protocol.Grpc;
using ServingStatus = Synod.Protocol.Grpc.HealthCheckResponse.Types.ServingStatus;

namespace Synod.Api.Etcd.Services;

/// <summary>The standard service for health probes. Load balancers and clients use it to choose a member.</summary>
internal sealed class HealthService(INode node, TimeProvider time)
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);

    private ServingStatus Health =>
        node.Status is { Serving: true, Fault: null } ? ServingStatus.Serving : ServingStatus.NotServing;

    public GrpcMethod[] MethodsOf(GrpcService service) =>
    [
        service.Unary("Check", HealthCheckRequest.Parser, (request, answer) => request.Service.Length == 0
            ? MessageReadCall.Local(answer, _ => new HealthCheckResponse { Status = Health })
            : throw new CallRefusedException(new GrpcStatus(GrpcCode.NotFound, "unknown service"))),
        new ServerStreamMethod<HealthCheckRequest>(
            service, "Watch", HealthCheckRequest.Parser, (request, _, ends) => WatchAsync(request, ends))
        {
            WaitsForOthers = true,
            BeginsWithoutLeader = true,
        },
    ];

    /// <summary>The status at the start and after every change.</summary>
    private async IAsyncEnumerable<IMessage> WatchAsync(
        HealthCheckRequest request, [EnumeratorCancellation] CancellationToken ends)
    {
        ServingStatus? sent = null;
        while (true)
        {
            var now = request.Service.Length > 0 ? ServingStatus.ServiceUnknown : Health;
            if (now != sent)
            {
                sent = now;
                yield return new HealthCheckResponse { Status = now };
            }
            await Task.Delay(CheckInterval, time, ends).ConfigureAwait(false);
        }
    }
}
