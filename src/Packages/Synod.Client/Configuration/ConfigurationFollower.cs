using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Synod.Client.Hosting;
using Synod.Client.Keys;

namespace Synod.Client.Configuration;

/// <summary>Brings the keys of the cluster into the configuration of the application, and every later change.</summary>
internal sealed class ConfigurationFollower(
    SynodClient client, ILogger<ConfigurationFollower> log, IConfiguration? configuration = null) : BackgroundService
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private IEnumerable<SynodConfigurationProvider> Providers => ProvidersOf(configuration).Distinct();

    /// <summary>Waits for one read if there is no copy. Otherwise the first requests would see no values.</summary>
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        await Task.WhenAll(Providers.Where(static provider => !provider.HasValues)
            .Select(provider => UpdateAsync(provider, isOnce: true, cancellationToken)))
            .ConfigureAwait(false);
        await base.StartAsync(cancellationToken).ConfigureAwait(false);
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Task.WhenAll(Providers.Select(provider => FollowAsync(provider, stoppingToken)));

    /// <summary><c>AddConfiguration</c> nests providers, and so does a host with its own configuration.</summary>
    internal static IEnumerable<SynodConfigurationProvider> ProvidersOf(IConfiguration? root) =>
        ((root as IConfigurationRoot)?.Providers ?? []).SelectMany(static provider => provider switch
        {
            SynodConfigurationProvider own => [own],
            ChainedConfigurationProvider chained => ProvidersOf(chained.Configuration),
            _ => [],
        });

    private IAsyncEnumerable<KeySnapshot> SnapshotsOf(SynodConfigurationProvider provider, CancellationToken ended) =>
        ((KeyStore)client.Keys).FollowAsync(KeyRange.Prefix(provider.Prefix), showsEachRevision: false, ended);

    private async Task FollowAsync(SynodConfigurationProvider provider, CancellationToken stoppingToken)
    {
        try
        {
            while (true)
            {
                await UpdateAsync(provider, isOnce: false, stoppingToken).ConfigureAwait(false);
                await Task.Delay(RetryDelay, stoppingToken).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The application stops.
        }
        catch (ObjectDisposedException)
        {
            log.ClientDisposed(provider.Prefix); // An exception of a hosted service would stop the application.
        }
    }

    private async Task UpdateAsync(SynodConfigurationProvider provider, bool isOnce, CancellationToken ended)
    {
        try
        {
            await foreach (var snapshot in SnapshotsOf(provider, ended).ConfigureAwait(false))
            {
                provider.Update(snapshot, log);
                if (isOnce)
                {
                    return;
                }
            }
        }
        catch (SynodException e)
        {
            log.ConfigurationUnreadable(provider.Prefix, e.Message);
        }
    }
}
