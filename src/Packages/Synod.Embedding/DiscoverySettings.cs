using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.ServiceDiscovery;
using Synod.Engine.Membership;
using Synod.Hosting;
using Synod.Hosting.Discovery;
using Synod.Node.Settings;

namespace Synod;

/// <summary>Translates the settings of instances that find each other.</summary>
internal static class DiscoverySettings
{
    private const string ServicePrefix = "service:";

    /// <summary>Connects <c>service:NAME</c> with the application's service discovery.</summary>
    /// <exception cref="NodeStartException">The application has none.</exception>
    public static SynodNodeOptions WithServices(SynodNodeOptions options, IServiceProvider services)
    {
        if (options.Source is not null || ServiceOf(options) is not { } service)
        {
            return options;
        }
        var resolver = services.GetService<ServiceEndpointResolver>() ?? throw NoServices(options);
        var query = service.Contains("://", StringComparison.Ordinal) ? service : $"https+http+tcp://{service}";
        return options.DiscoverWith(async ends => (await resolver.GetEndpointsAsync(query, ends).ConfigureAwait(false))
            .Endpoints.Select(static found => found.EndPoint));
    }

    /// <summary>Adds the discovery to the settings of a node that would be alone without it.</summary>
    /// <exception cref="NodeStartException">A setting is invalid.</exception>
    public static NodeHostOptions Add(NodeHostOptions host, SynodNodeOptions options, NodeUrl? listen)
    {
        DnsSource? names = null;
        if (options.Source is null && !DnsSource.TryParse(options.Discover!, out names, out var problem))
        {
            throw ServiceOf(options) is null ? new NodeStartException($"Discover: {problem}") : NoServices(options);
        }
        var discovery = new DiscoveryOptions
        {
            Find = options.Source is not { } source ? names!.FindAsync
                : async ends => [.. (await source(ends).ConfigureAwait(false)).Select(UrlOf)],
            Names = names?.Names ?? NamesOfService(ServiceOf(options)),
            Founders = options.Founders,
            Autopilot = new AutopilotOptions
            {
                Voters = options.Voters,
                ReplaceAfter = options.ReplaceAfter,
                Zone = options.Zone?.Trim() ?? "",
                PeerUrl = options.AdvertiseUrl?.Trim() ?? "",
            },
        };
        if (discovery.Problem() is { } wrong)
        {
            throw new NodeStartException(ApplicationWording.Of(wrong));
        }
        var name = NameOf(options);
        return host with
        {
            Name = name,
            InitialCluster = host.InitialCluster is [var alone] ? [alone with { Name = name }] : host.InitialCluster,
            ListenPeerUrl = listen ?? new NodeUrl("0.0.0.0", names?.Port ?? DiscoveryOptions.PortDefault),
            PeersInMemory = null,
            Discovery = discovery,
        };
    }

    /// <summary>The name with which an instance asks to join.</summary>
    public static string NameOf(SynodNodeOptions options) =>
        options.Name == SynodNodeOptions.NameDefault ? Environment.MachineName : options.Name;

    private static string? ServiceOf(SynodNodeOptions options) =>
        options.Discover?.Trim() is { } text && text.StartsWith(ServicePrefix, StringComparison.OrdinalIgnoreCase)
        && !int.TryParse(text.AsSpan(ServicePrefix.Length), out _)
            ? text[ServicePrefix.Length..]
            : null;

    private static string[] NamesOfService(string? service) =>
        service is null ? [] : [DnsSource.DomainOf(service.Split("://")[^1].Split(':')[0])];

    private static NodeStartException NoServices(SynodNodeOptions options) =>
        new($"Discover: {options.Discover} needs AddSynodMember() and AddServiceDiscovery()");

    private static NodeUrl UrlOf(EndPoint found) => found switch
    {
        IPEndPoint { Port: > 0 } address => new NodeUrl(address.Address.ToString(), address.Port),
        DnsEndPoint { Port: > 0 } name => new NodeUrl(name.Host, name.Port),
        _ when Uri.TryCreate(found.ToString(), UriKind.Absolute, out var uri)
            && uri is { Port: > 0, Host.Length: > 0 } =>
            new NodeUrl(uri.IdnHost, uri.Port),
        _ => throw new FormatException($"{found} has no port"),
    };
}
