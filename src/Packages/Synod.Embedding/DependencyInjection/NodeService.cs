using Microsoft.Extensions.Hosting;

namespace Synod.DependencyInjection;

/// <summary>Runs the node of an application: it starts before all other services and stops after them.</summary>
internal sealed class NodeService(SynodNode node) : IHostedLifecycleService
{
    /// <summary>
    /// Does not wait for the other members, because they may start later. Requests wait, and the health check has the
    /// reason.
    /// </summary>
    public Task StartingAsync(CancellationToken cancellationToken) => node.OpenAsync(cancellationToken);

    public async Task StoppedAsync(CancellationToken cancellationToken)
    {
        await node.CloseRegistersAsync().ConfigureAwait(false);
        await (node.Host?.TransferVotesAsync(cancellationToken) ?? Task.CompletedTask).ConfigureAwait(false);
        await node.DisposeAsync().ConfigureAwait(false);
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
