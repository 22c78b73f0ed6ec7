using Grpc.Core;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Synod.Client.Etcd;

namespace Synod.Client.Hosting;

/// <summary>Healthy while a majority of the servers answers.</summary>
internal sealed class SynodHealthCheck(SynodClient client) : IHealthCheck
{
    private const string NoKey = "synod/health";

    public async Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        try
        {
            await client.Keys.GetAsync(NoKey, cancellationToken).ConfigureAwait(false);
            return HealthCheckResult.Healthy();
        }
        catch (SynodException e) when (e.InnerException is EtcdException { Status: StatusCode.PermissionDenied })
        {
            return HealthCheckResult.Healthy(); // A server with a leader has answered. The user has other keys.
        }
        catch (SynodException e)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, e.Message);
        }
    }
}
