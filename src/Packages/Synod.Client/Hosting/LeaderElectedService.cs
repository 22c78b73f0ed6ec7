using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Synod.Client.Coordination;

namespace Synod.Client.Hosting;

/// <summary>Runs an <see cref="ILeaderElected"/> while this instance leads.</summary>
/// <param name="guard">Has the name of the election.</param>
/// <param name="client">The cluster.</param>
/// <param name="scopes">Each leadership has a scope of its own.</param>
/// <param name="log">Where the service logs.</param>
internal sealed class LeaderElectedService<T>(
    RenameGuard guard, SynodClient client, IServiceScopeFactory scopes, ILogger<T> log) : BackgroundService
    where T : class, ILeaderElected
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private string Name => guard.Name;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await Task.Yield(); // The other services start meanwhile.
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                await guard.RunAsync(client, log, CampaignAsync, stoppingToken).ConfigureAwait(false);
            }
            catch (Exception) when (stoppingToken.IsCancellationRequested)
            {
                return;
            }
            catch (ObjectDisposedException)
            {
                log.ClientDisposed(Name); // An exception of a hosted service would stop the application.
                return;
            }
            catch (SynodException e)
            {
                log.ElectionWaits(Name, e.Message);
            }
            await Task.Delay(RetryDelay, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task CampaignAsync(CancellationToken stoppingToken)
    {
        var leadership = await client.Queue.EnterAsync(Name, Environment.MachineName, stoppingToken)
            .ConfigureAwait(false);
        // Disposed after the work has ended, so the next instance does not start before.
        await using (leadership.ConfigureAwait(false))
        {
            await LeadAsync(leadership, stoppingToken).ConfigureAwait(false);
        }
    }

    private async Task LeadAsync(Ownership leadership, CancellationToken stoppingToken)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken, leadership.Lost);
        using var atEndOfLease = leadership.CancelAtEndOfLease(ended);
        log.Leads(Name, leadership.FencingToken);
        try
        {
            var scope = scopes.CreateAsyncScope();
            await using (scope.ConfigureAwait(false))
            {
                await scope.ServiceProvider.GetRequiredService<T>().RunAsync(leadership, ended.Token)
                    .ConfigureAwait(false);
            }
            await Task.Delay(Timeout.InfiniteTimeSpan, ended.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is OperationCanceledException or LockLostException
            && !stoppingToken.IsCancellationRequested
            && (ended.IsCancellationRequested || leadership.Lost.IsCancellationRequested))
        {
            log.LeadershipLost(Name);
        }
        catch (Exception e) when (e is not OperationCanceledException || !stoppingToken.IsCancellationRequested)
        {
            log.LeaderFailed(Name, e);
        }
    }
}
