using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Synod.Client;
using Synod.Client.Configuration;
using Synod.Client.Hosting;

// Where .NET developers look for it.
#pragma warning disable IDE0130
namespace Microsoft.Extensions.DependencyInjection;
#pragma warning restore IDE0130

/// <summary>Adds Synod to an application.</summary>
public static class SynodServiceCollectionExtensions
{
    /// <summary>
    /// Adds a <see cref="SynodClient"/> with its parts, such as <see cref="ILocks"/>, and the health check
    /// <c>synod</c>.
    /// </summary>
    /// <param name="services">The services.</param>
    /// <param name="endpoints">The servers; see <see cref="SynodClientOptions.Endpoints"/>.</param>
    public static IServiceCollection AddSynodClient(this IServiceCollection services, string endpoints) =>
        services.AddSynodClient(options => options.Endpoints = endpoints);

    /// <summary>
    /// Adds a <see cref="SynodClient"/> with its parts, such as <see cref="ILocks"/>, and the health check
    /// <c>synod</c>.
    /// </summary>
    public static IServiceCollection AddSynodClient(
        this IServiceCollection services, Action<SynodClientOptions> configure)
    {
        services.Configure(configure);
        if (!services.TryChooseSynod(nameof(AddSynodClient)))
        {
            return services;
        }
        services.AddHealthChecks().AddCheck<SynodHealthCheck>("synod");
        return services.AddSynodParts(static provider =>
            new SynodClient(provider.GetRequiredService<IOptions<SynodClientOptions>>().Value));
    }

    /// <summary>
    /// Adds work that exactly one instance of the application does at a time. Add a client or a node first.
    /// </summary>
    /// <typeparam name="T">The work. Each leadership creates it in a scope of its own.</typeparam>
    /// <param name="services">The services.</param>
    /// <param name="name">
    /// The name of the election; that of the type by default. After a rename of such a type, the work waits until no
    /// instance has the old one.
    /// </param>
    public static IServiceCollection AddLeaderElected<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T>(
        this IServiceCollection services, string? name = null)
        where T : class, ILeaderElected
    {
        ArgumentException.ThrowIfNullOrEmpty(name ?? typeof(T).Name, nameof(name));
        services.TryAddScoped<T>();
        // The full name of a generic type changes with the versions of assemblies.
        var work = new ElectedWork(name ?? typeof(T).ToString(), name is null ? typeof(T) : null);
        return services.AddSingleton(work).AddSingleton<IHostedService>(provider => new LeaderElectedService<T>(
            new RenameGuard(work, provider.GetServices<ElectedWork>(), provider.GetService<IHostEnvironment>()),
            provider.GetService<SynodClient>() ?? throw new InvalidOperationException(
                "AddLeaderElected needs a cluster: call AddSynodMember() or AddSynodClient(...)."),
            provider.GetRequiredService<IServiceScopeFactory>(), provider.GetRequiredService<ILogger<T>>()));
    }

    /// <summary>Records which method provides the client; false if that method was called before.</summary>
    /// <exception cref="InvalidOperationException">Another method provides it.</exception>
    internal static bool TryChooseSynod(this IServiceCollection services, string method)
    {
        var registered = services.FirstOrDefault(static service => service.ServiceType == typeof(ClientSource));
        if (registered?.ImplementationInstance is not ClientSource source)
        {
            services.AddSingleton(new ClientSource(method));
            return true;
        }
        return source.Method == method ? false : throw new InvalidOperationException(
            $"{source.Method} and {method} both provide IKeys and ILocks. Call one of them, and use "
            + "new SynodClient(...) for a second cluster.");
    }

    /// <summary>Adds a client and its parts.</summary>
    internal static IServiceCollection AddSynodParts(
        this IServiceCollection services, Func<IServiceProvider, SynodClient> create) => services
            .AddSingleton(create)
            .AddSingleton(static provider => provider.GetRequiredService<SynodClient>().Keys)
            .AddSingleton(static provider => provider.GetRequiredService<SynodClient>().Leases)
            .AddSingleton(static provider => provider.GetRequiredService<SynodClient>().Locks)
            .AddSingleton(static provider => provider.GetRequiredService<SynodClient>().Elections)
            .AddSingleton(static provider => provider.GetRequiredService<SynodClient>().Barriers)
            .AddSingleton(static provider => provider.GetRequiredService<SynodClient>().Groups)
            .AddRunRequests()
            .AddHostedService<ConfigurationFollower>();

    private sealed record ClientSource(string Method);
}
