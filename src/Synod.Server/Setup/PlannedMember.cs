using System.Net;
using Synod.Node.Settings;
using Synod.Server.CommandLine;

namespace Synod.Server.Setup;

/// <summary>A member with a folder. All its ports have the same distance from the usual ones.</summary>
internal sealed record PlannedMember(string Name, NodeUrl PeerUrl)
{
    public const int ClientPort = 2379;
    public const int PeerPort = 2380;
    public const int MetricsPort = 2381;

    public string Host => PeerUrl.Host.Trim('[', ']');

    /// <summary>Reads <c>NAME=HOST</c>, or <c>NAME=https://HOST:PORT</c> with the port for peers.</summary>
    /// <exception cref="UserErrorException">The text is neither.</exception>
    public static PlannedMember Parse(string text)
    {
        if (text.Split('=', 2, StringSplitOptions.TrimEntries) is not [var name, var address])
        {
            throw Mistake("write NAME=HOST, such as n1=10.0.0.1");
        }
        // A member named root would have the certificate of that user.
        if (!ClusterFolder.IsName(name) || name.Equals("root", StringComparison.OrdinalIgnoreCase))
        {
            throw Mistake($"{ClusterFolder.NameRule} or root");
        }
        address = Uri.CheckHostName(address) switch
        {
            UriHostNameType.IPv6 => $"https://[{address.Trim('[', ']')}]:{PeerPort}",
            UriHostNameType.IPv4 or UriHostNameType.Dns => $"https://{address}:{PeerPort}",
            _ => address,
        };
        if (!NodeUrl.TryParse(address, out var url, out _) || !url.IsTls || url.IsWildcard)
        {
            throw Mistake("give the host of the member, or its peer URL with https:, such as https://10.0.0.1:2380");
        }
        return new PlannedMember(name, url);

        UserErrorException Mistake(string remedy) => new([$"\"{text}\": {remedy}"]);
    }

    public string UrlOf(string scheme, int usualPort) => UrlAt(Host, scheme, usualPort);

    /// <summary>A node cannot listen on a host name, so it then listens on all addresses.</summary>
    public string ListenUrlOf(string scheme, int usualPort) =>
        UrlAt(Host == "localhost" || IPAddress.TryParse(Host, out _) ? Host : "0.0.0.0", scheme, usualPort);

    public override string ToString() => $"{Name}={PeerUrl}";

    private string UrlAt(string host, string scheme, int usualPort)
    {
        var shown = host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host;
        return $"{scheme}://{shown}:{usualPort + PeerUrl.Port - PeerPort}";
    }
}
