using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Synod.Client;

namespace Synod.Orleans;

/// <summary>The servers that a section of Orleans's configuration names. All providers share one client.</summary>
internal sealed record ConfiguredClient(string Section, string Connection)
{
    /// <summary>Adds a client for the connection string, unless the application has a client or a node.</summary>
    public static void Add(IServiceCollection services, IConfiguration configuration, IConfigurationSection section)
    {
        var connection = section["ConnectionString"]
            ?? ((section["ConnectionName"] ?? section["ServiceKey"]) is { } name
                ? configuration.GetConnectionString(name)
                : null);
        if (connection is null)
        {
            return;
        }
        var earlier = services.FirstOrDefault(static service => service.ServiceType == typeof(ConfiguredClient));
        if (earlier?.ImplementationInstance is ConfiguredClient first && first.Connection != connection)
        {
            throw new InvalidOperationException(
                $"{first.Section} and {section.Path} name different servers of Synod. Give both the same ones.");
        }
        services.AddSingleton(new ConfiguredClient(section.Path, connection));
        if (services.All(static service => service.ServiceType != typeof(SynodClient)))
        {
            services.AddSynodClient(connection);
        }
    }
}
