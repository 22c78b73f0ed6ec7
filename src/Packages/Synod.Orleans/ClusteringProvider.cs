using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Orleans;
using Orleans.Hosting;
using Orleans.Providers;
using Synod.Client;
using Synod.Orleans;

// Orleans looks for providers in such assemblies.
[assembly: ApplicationPart("Synod.Orleans")]
[assembly: RegisterProvider("Synod", "Clustering", "Silo", typeof(ClusteringProvider))]
[assembly: RegisterProvider("Synod", "Clustering", "Client", typeof(ClusteringProvider))]

namespace Synod.Orleans;

/// <summary>
/// Turns the clustering on through the configuration of Orleans: <c>Orleans:Clustering:ProviderType</c> is
/// <c>Synod</c>. Aspire sets it this way, with the name of the connection string.
/// </summary>
internal sealed class ClusteringProvider : IProviderBuilder<ISiloBuilder>, IProviderBuilder<IClientBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection)
    {
        AddClient(builder.Services, builder.Configuration, configurationSection);
        builder.UseSynodClustering();
    }

    public void Configure(IClientBuilder builder, string? name, IConfigurationSection configurationSection)
    {
        AddClient(builder.Services, builder.Configuration, configurationSection);
        builder.UseSynodClustering();
    }

    /// <summary>Adds a client for the connection string, unless the application has a client or a node.</summary>
    private static void AddClient(
        IServiceCollection services, IConfiguration configuration, IConfigurationSection clustering)
    {
        var connection = clustering["ConnectionString"]
            ?? ((clustering["ConnectionName"] ?? clustering["ServiceKey"]) is { } name
                ? configuration.GetConnectionString(name)
                : null);
        if (connection is not null && services.All(static service => service.ServiceType != typeof(SynodClient)))
        {
            services.AddSynodClient(connection);
        }
    }
}
