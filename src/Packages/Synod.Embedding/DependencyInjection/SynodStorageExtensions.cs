using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Options;
using Synod.Caching;
using Synod.Client;
using Synod.Client.Keys;
using Synod.DataProtection;

#pragma warning disable IDE0130 // Where .NET developers look for it.
namespace Microsoft.Extensions.DependencyInjection;
#pragma warning restore IDE0130

/// <summary>Lets the instances of an application share what ASP.NET Core stores.</summary>
public static class SynodStorageExtensions
{
    private static readonly TimeSpan FirstKeyTimeout = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Adds an <see cref="IDistributedCache"/>, for example for sessions. Every member keeps all entries in memory, so
    /// it is for many small entries, not for large ones. Before the store is full, the oldest entries are evicted.
    /// Add a node or a client first.
    /// </summary>
    /// <param name="services">The services.</param>
    /// <param name="prefix">
    /// The prefix of the keys. Every key that has it can be evicted, except those of locks, elections and barriers.
    /// After a last letter or digit a slash is added.
    /// </param>
    public static IServiceCollection AddSynodCache(this IServiceCollection services, string prefix = "cache/")
    {
        ArgumentException.ThrowIfNullOrEmpty(prefix);
        prefix = KeyPrefix.WithSeparator(prefix);
        return services.AddSingleton<IDistributedCache>(
            provider => new ClusterCache(provider.GetRequiredService<SynodClient>(), prefix));
    }

    /// <summary>
    /// Keeps the keys of data protection in the cluster, so that a cookie of one instance is valid on all. Programs that can
    /// read the data directories can read them: also call a method such as <c>ProtectKeysWithCertificate</c>.
    /// </summary>
    /// <param name="builder">Data protection.</param>
    /// <param name="prefix">The prefix of the keys. After a last letter or digit a slash is added.</param>
    public static IDataProtectionBuilder PersistKeysToSynod(
        this IDataProtectionBuilder builder, string prefix = "data-protection/")
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(prefix);
        prefix = KeyPrefix.WithSeparator(prefix);
        builder.Services.AddSingleton<IConfigureOptions<KeyManagementOptions>>(provider =>
            new ConfigureOptions<KeyManagementOptions>(options => options.XmlRepository =
                new ClusterKeyRepository(provider.GetRequiredService<SynodClient>(), prefix, FirstKeyTimeout)));
        return builder;
    }
}
