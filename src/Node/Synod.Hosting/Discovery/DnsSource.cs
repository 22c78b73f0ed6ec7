using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;
using DnsClient;
using Synod.Node.Discovery;
using Synod.Node.Settings;

namespace Synod.Hosting.Discovery;

/// <summary>Finds instances by names in the DNS. It keeps no answer, because instances come and go quickly.</summary>
internal sealed class DnsSource
{
    private const string Forms = "write NAME:PORT or srv:NAME; with a name server of your choice, "
        + "dns://SERVER/NAME:PORT or srv://SERVER/NAME";

    private const int DnsPort = 53;

    /// <summary>The default of the system's resolver.</summary>
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(5);

    /// <param name="Name">The name to look up, or an IP address.</param>
    /// <param name="Port">The port of the instances; null if SRV records have it.</param>
    /// <param name="Server">The name server; null for those of the system.</param>
    private sealed record Query(string Name, int? Port, IPEndPoint? Server)
    {
        public LookupClient Client => field ??=
            new LookupClient(Configure(Server is null ? SystemServers() : new LookupClientOptions(Server)));
    }

    private readonly List<Query> _queries = [];

    private DnsSource()
    {
    }

    /// <summary>The port on which all instances listen, as far as the names tell.</summary>
    public int Port => _queries[0].Port ?? DiscoveryOptions.PortDefault;

    /// <summary>The names for certificates. That of <c>_synod._tcp.shop.example</c> is <c>shop.example</c>.</summary>
    internal IReadOnlyList<string> Names => [.. _queries.Select(static query => DomainOf(query.Name))];

    /// <summary>Reads one or more names, separated by commas.</summary>
    /// <param name="text">The setting.</param>
    /// <param name="source">The source.</param>
    /// <param name="problem">The error. The caller writes the name of the setting before it.</param>
    public static bool TryParse(
        string text, [NotNullWhen(true)] out DnsSource? source, [NotNullWhen(false)] out string? problem)
    {
        ArgumentNullException.ThrowIfNull(text);
        var (read, parts) = (new DnsSource(), text.Split(',', StringSplitOptions.TrimEntries));
        foreach (var part in parts.Where(part => part.Length > 0 || Array.TrueForAll(parts, string.IsNullOrEmpty)))
        {
            if (Parse(part) is not { } query)
            {
                (source, problem) = (null, $"\"{part}\" is not understood; {Forms}");
                return false;
            }
            read._queries.Add(query);
        }
        (source, problem) = (read, null);
        return true;
    }

    /// <summary>Looks up all names. One that does not exist has no instances.</summary>
    /// <exception cref="IOException">A name server does not answer, or fails.</exception>
    public Task<IReadOnlyList<NodeUrl>> FindAsync(CancellationToken cancellationToken) =>
        GatherAsync(_queries.Select(query => (query.Name, FindAsync(query, cancellationToken))));

    /// <summary>Removes the labels of a service and its protocol, which no certificate may have.</summary>
    internal static string DomainOf(string name) =>
        string.Join('.', name.TrimEnd('.').Split('.').SkipWhile(static label => label.StartsWith('_')));

    /// <summary>DnsClient asks the network interfaces except loopback. Without one, it misses resolv.conf.</summary>
    private static LookupClientOptions SystemServers() =>
        NameServer.ResolveNameServers(fallbackToGooglePublicDns: false).Count > 0
            ? new()
            : new(NameServer.ResolveNameServersNative().ToArray()) { AutoResolveNameServers = true };

    private static LookupClientOptions Configure(LookupClientOptions options)
    {
        (options.UseCache, options.Timeout, options.Retries) = (false, QueryTimeout, 1);
        return options;
    }

    /// <exception cref="IncompleteListException">A lookup has failed. It has the addresses of the others.</exception>
    private static async Task<IReadOnlyList<NodeUrl>> GatherAsync(
        IEnumerable<(string Name, Task<IReadOnlyList<NodeUrl>> Found)> lookups)
    {
        var (all, problem) = (new List<NodeUrl>(), (string?)null);
        foreach (var (name, found) in lookups.ToList())
        {
            try
            {
                all.AddRange(await found.ConfigureAwait(false));
            }
            catch (IncompleteListException e)
            {
                all.AddRange(e.Found);
                problem ??= e.Message;
            }
            catch (Exception e) when (e is IOException or SocketException or DnsResponseException or ArgumentException)
            {
                problem ??= $"{name} cannot be looked up: {e.Message}";
            }
        }
        return problem is null ? [.. all.Distinct()] : throw new IncompleteListException(problem, [.. all.Distinct()]);
    }

    private static Query? Parse(string text)
    {
        var (scheme, rest) = text.Split("://", 2) is [var before, var after] ? (before.ToLowerInvariant(), after)
            : text.StartsWith("srv:", StringComparison.OrdinalIgnoreCase) ? ("srv", "/" + text["srv:".Length..])
            : ("https", text);
        IPEndPoint? server = null;
        if (scheme is "dns" or "srv")
        {
            if (rest.Split('/', 2) is not [var address, var name]
                || (address.Length > 0 && !IPEndPoint.TryParse(address, out server)))
            {
                return null;
            }
            (rest, server) = (name, server is { Port: 0 } ? new IPEndPoint(server.Address, DnsPort) : server);
        }
        rest = rest.TrimEnd('/');
        var hasPort = rest.LastIndexOf(':') > rest.LastIndexOf(']');
        return scheme is "dns" or "srv" or "http" or "https" && !(scheme == "srv" && hasPort)
            && NodeUrl.TryParse(
                $"https://{rest}{(hasPort ? "" : $":{DiscoveryOptions.PortDefault}")}", out var url, out _)
            && !url.IsWildcard
            ? new Query(url.Host, scheme == "srv" ? null : url.Port, server)
            : null;
    }

    private static async Task<IReadOnlyList<NodeUrl>> FindAsync(Query query, CancellationToken cancellation)
    {
        if (query.Port is { } port)
        {
            return await ResolveAsync(query, query.Name, port, cancellation).ConfigureAwait(false);
        }
        var services = await AskAsync(query, query.Name, QueryType.SRV, cancellation).ConfigureAwait(false);
        return await GatherAsync(services.Answers.SrvRecords().Select(
            service => (service.Target.Value, ResolveAsync(query, service.Target.Value, service.Port, cancellation))))
                .ConfigureAwait(false);
    }

    /// <summary>IPv6 counts only for a name without IPv4, because an instance has one address for its peers.</summary>
    private static async Task<IReadOnlyList<NodeUrl>> ResolveAsync(
        Query query, string name, int port, CancellationToken cancellation)
    {
        var all = await AddressesAsync(query, name, cancellation).ConfigureAwait(false);
        var hasVersion4 = Array.Exists(all, static address => address.AddressFamily == AddressFamily.InterNetwork);
        return [.. all.Where(address => !hasVersion4 || address.AddressFamily == AddressFamily.InterNetwork)
            .Select(address => new NodeUrl(address.ToString(), port) { IsTls = true })];
    }

    private static async Task<IPAddress[]> AddressesAsync(Query query, string name, CancellationToken cancellation)
    {
        if (query.Server is not null && !IPAddress.TryParse(name, out _))
        {
            var answer = await AskAsync(query, name, QueryType.A, cancellation).ConfigureAwait(false);
            answer = answer.Answers.ARecords().Any()
                ? answer
                : await AskAsync(query, name, QueryType.AAAA, cancellation).ConfigureAwait(false);
            return [.. answer.Answers.AddressRecords().Select(static record => record.Address)];
        }
        try
        {
            return await Dns.GetHostAddressesAsync(name, cancellation).ConfigureAwait(false);
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.HostNotFound or SocketError.NoData)
        {
            return []; // Platforms remove the name with its last instance.
        }
    }

    private static async Task<IDnsQueryResponse> AskAsync(
        Query query, string name, QueryType type, CancellationToken cancellation)
    {
        var answer = await query.Client.QueryAsync(name, type, cancellationToken: cancellation).ConfigureAwait(false);
        return answer.Header.ResponseCode is DnsHeaderResponseCode.NoError or DnsHeaderResponseCode.NotExistentDomain
            ? answer
            : throw new IOException(answer.ErrorMessage);
    }
}
