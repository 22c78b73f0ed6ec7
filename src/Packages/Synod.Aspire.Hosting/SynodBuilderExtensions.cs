using System.Reflection;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

#pragma warning disable IDE0130 // Where the methods of all integrations are.
namespace Aspire.Hosting;
#pragma warning restore IDE0130

/// <summary>Adds Synod to an app host.</summary>
public static class SynodBuilderExtensions
{
    private const string PeerEndpointName = "peers";

    /// <summary>
    /// The id of a cluster depends on this URL, so it must not change with the port. A single server never uses it.
    /// </summary>
    private const string AdvertisedPeerUrl = "http://localhost:2380";

    /// <summary>
    /// Adds a Synod server for local development. It runs the tool <c>Synod.Tool</c> as a process, so the first start
    /// downloads that package. Its data is deleted when the app host stops.
    /// </summary>
    /// <param name="builder">The app host.</param>
    /// <param name="name">The name of the resource, and of its connection string.</param>
    /// <param name="port">The port on this machine; null for any.</param>
    public static IResourceBuilder<SynodResource> AddSynod(
        this IDistributedApplicationBuilder builder, [ResourceName] string name, int? port = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var resource = new SynodResource(name, builder.AppHostDirectory);
        var temporary = Path.Combine(Path.GetTempPath(), $"synod-aspire-{Guid.NewGuid():N}");
        builder.Eventing.Subscribe<BeforeStartEvent>((start, _) =>
        {
            start.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopped
                .Register(() => DeleteIfExists(temporary));
            return Task.CompletedTask;
        });
        var first = builder.Resources.OfType<SynodResource>().FirstOrDefault();
        var server = builder.AddResource(resource)
            .WithHttpEndpoint(port, name: SynodResource.EndpointName)
            .WithEndpoint(name: PeerEndpointName, scheme: "tcp")
            .WithArgs(context => ArgumentsOf(resource, resource.DataDirectory ?? temporary).ForEach(context.Args.Add))
            .WithHttpHealthCheck("/readyz", endpointName: SynodResource.EndpointName)
            .ExcludeFromManifest();
        // Two processes that download the tool at the same time both fail.
        return first is null ? server : server.WaitFor(builder.CreateResourceBuilder(first));
    }

    /// <summary>Keeps the data from one run of the app host to the next.</summary>
    /// <param name="builder">The server.</param>
    /// <param name="path">The directory, relative to the app host; null for <c>NAME.synod</c>.</param>
    public static IResourceBuilder<SynodResource> WithDataDirectory(
        this IResourceBuilder<SynodResource> builder, string? path = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Resource.DataDirectory =
            Path.GetFullPath(path ?? $"{builder.Resource.Name}.synod", builder.ApplicationBuilder.AppHostDirectory);
        return builder;
    }

    /// <summary>Takes <c>Synod.Tool</c> from a directory of packages, for example those of your own build.</summary>
    /// <param name="builder">The server.</param>
    /// <param name="source">The directory, relative to the app host.</param>
    public static IResourceBuilder<SynodResource> WithPackageSource(
        this IResourceBuilder<SynodResource> builder, string source)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Resource.PackageSource = Path.GetFullPath(source, builder.ApplicationBuilder.AppHostDirectory);
        return builder;
    }

    private static List<object> ArgumentsOf(SynodResource resource, string dataDirectory)
    {
        string[] source = resource.PackageSource is { } packages ? ["--source", packages] : [];
        return
        [
            "tool", "exec", "Synod.Tool@" + Version(), "--yes", .. source, "--",
            "serve", "--name", resource.Name, "--data-dir", dataDirectory,
            "--listen-client-urls", ListenUrlOf(resource.PrimaryEndpoint),
            "--advertise-client-urls", ListenUrlOf(resource.PrimaryEndpoint),
            "--listen-peer-urls", ListenUrlOf(resource.GetEndpoint(PeerEndpointName)),
            "--initial-advertise-peer-urls", AdvertisedPeerUrl,
        ];
    }

    private static ReferenceExpression ListenUrlOf(EndpointReference endpoint) =>
        ReferenceExpression.Create($"http://localhost:{endpoint.Property(EndpointProperty.TargetPort)}");

    private static void DeleteIfExists(string directory)
    {
        if (Directory.Exists(directory))
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    /// <summary>The version of this package, which is also that of the tool.</summary>
    private static string Version() => typeof(SynodResource).Assembly
        .GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+')[0];
}
