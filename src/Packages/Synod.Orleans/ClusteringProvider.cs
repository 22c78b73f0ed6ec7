using Microsoft.Extensions.Configuration;
using Orleans;
using Orleans.Hosting;
using Orleans.Providers;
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
        ConfiguredClient.Add(builder.Services, builder.Configuration, configurationSection);
        builder.UseSynodClustering();
    }

    public void Configure(IClientBuilder builder, string? name, IConfigurationSection configurationSection)
    {
        ConfiguredClient.Add(builder.Services, builder.Configuration, configurationSection);
        builder.UseSynodClustering();
    }
}
