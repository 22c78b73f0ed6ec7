using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Synod.DependencyInjection;

/// <summary>Healthy while the node and all its state machines can serve requests.</summary>
internal sealed class NodeHealthCheck(SynodNode node) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult((node.Problem ?? node.StateMachineProblem) is { } problem
            ? new HealthCheckResult(context.Registration.FailureStatus, problem)
            : HealthCheckResult.Healthy());
}
