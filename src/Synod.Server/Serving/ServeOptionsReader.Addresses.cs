using System.Net;
using Synod.Hosting;
using Synod.Node.Settings;
using Synod.Paxos;
using Synod.Server.Serving.Apis;

namespace Synod.Server.Serving;

/// <content>Reads addresses and the initial members.</content>
internal sealed partial class ServeOptionsReader
{
    private List<NodeUrl>? ReadUrls(string setting)
    {
        if (_sources.Find(setting) is not { } value)
        {
            return null;
        }
        List<NodeUrl> urls = [];
        foreach (var text in value.Text.Split(','))
        {
            // Peers are on other machines and cannot use a socket file.
            var mayBeSocketFile = setting is ServeSettings.ListenClientUrls or ServeSettings.AdvertiseClientUrls
                or ServeSettings.ListenClientHttpUrls;
            var isPeer = setting is ServeSettings.ListenPeerUrls or ServeSettings.InitialAdvertisePeerUrls;
            string? problem = null;
            if (!(mayBeSocketFile && NodeUrl.TryParseSocketFile(text.Trim(), out var url))
                && !(isPeer
                    ? NodeUrl.TryParsePeer(text.Trim(), out url, out problem)
                    : NodeUrl.TryParse(text.Trim(), out url, out problem)))
            {
                Refuse(setting, problem);
            }
            else if (urls.Contains(url))
            {
                Warn(setting, $"{url} is listed twice");
            }
            else
            {
                urls.Add(url);
            }
        }
        return urls.Count == 0 ? null : urls;
    }

    private List<NodeUrl>? ReadListenUrls(string setting)
    {
        var urls = ReadUrls(setting);
        foreach (var url in urls ?? [])
        {
            if (!url.IsBindable)
            {
                Refuse(setting, url.SocketFile is null
                    ? $"{url}: to listen, an IP address or localhost is needed, not a host name"
                    : $"{url}: the path is too long for a socket; use one of at most 100 bytes");
            }
        }
        return urls;
    }

    private List<NodeUrl> ReadHttpUrls(List<NodeUrl> clientUrls)
    {
        const string Setting = ServeSettings.ListenClientHttpUrls;
        var urls = _sources.Find(Setting) is { Text.Length: > 0 } ? ReadListenUrls(Setting) ?? [] : [];
        foreach (var url in urls.Intersect(clientUrls))
        {
            Refuse(Setting, $"{url} is in --{ServeSettings.ListenClientUrls} too; remove it from one");
        }
        return urls;
    }

    /// <summary>Reads the addresses of an API that has a protocol of its own.</summary>
    private List<string> ReadUrlsOf(ApiDescriptor api)
    {
        var (setting, scheme) = (api.ListenSetting, api.Scheme + "://");
        List<string> urls = [];
        foreach (var text in _sources.Find(setting)?.Text.Split(',') ?? [])
        {
            // ZeroMQ writes ipc: for socket files.
            var trimmed = text.Trim().Replace("ipc://", "unix://", StringComparison.Ordinal);
            var plain = api.HasTls ? trimmed.Replace(api.Scheme + "s://", scheme, StringComparison.Ordinal) : trimmed;
            var isValid = NodeUrl.TryParseSocketFile(trimmed, out var url)
                || (plain.StartsWith(scheme, StringComparison.Ordinal)
                    && NodeUrl.TryParse($"http://{plain[scheme.Length..]}", out url, out _));
            if (isValid && url!.IsBindable)
            {
                urls.Add(trimmed);
            }
            else
            {
                Refuse(setting, $"\"{trimmed}\" is not an address to listen on, such as {api.LocalUrl(api.Port)}");
            }
        }
        return urls;
    }

    /// <summary>etcd takes several peer addresses. The one that fits the member's URL is used.</summary>
    private NodeUrl? ChoosePeerUrl(List<NodeUrl>? urls, string setting, NodeUrl? own)
    {
        if (urls is not { Count: > 1 })
        {
            return urls?[0];
        }
        var chosen = urls.MaxBy(url => (url.Port == own?.Port, url.Host == own?.Host, !IsLoopback(url)));
        Warn(setting, $"a node has one peer address, so it uses only {chosen}");
        return chosen;

        static bool IsLoopback(NodeUrl url) =>
            IPAddress.TryParse(url.Host, out var address) ? IPAddress.IsLoopback(address) : url.Host == "localhost";
    }

    /// <summary>etcd announces a wildcard as it is, which leads a caller to its own machine.</summary>
    private NodeUrl Reachable(NodeUrl url, string setting, string host = "127.0.0.1")
    {
        if (!url.IsWildcard)
        {
            return url;
        }
        var announced = url with { Host = host };
        Warn(setting, $"other machines cannot reach the wildcard {url}, so {announced} is announced; set this to an "
            + "address that they can reach");
        return announced;
    }

    private List<NodeUrl> ReadAdvertiseClients(List<NodeUrl> listenUrls, NodeHostOptions node)
    {
        const string Setting = ServeSettings.AdvertiseClientUrls;
        // A client on another machine cannot use a socket file.
        var urls = ReadUrls(Setting) ?? (listenUrls.Exists(url => url.SocketFile is null)
            ? listenUrls.FindAll(url => url.SocketFile is null) : listenUrls);
        var own = node.InitialCluster.FirstOrDefault(member => member.Name == node.Name)?.PeerUrl;
        var host = own is { SocketFile: null } ? own.Host : DefaultClientUrl.Host;
        return Discovers ? urls : [.. urls.Select(url => Reachable(url, Setting, host)).Distinct()];
    }

    private List<ClusterMember>? ReadInitialCluster()
    {
        if (_sources.Find(ServeSettings.InitialCluster) is not { } value)
        {
            return null;
        }
        List<ClusterMember> members = [];
        foreach (var entry in value.Text.TrimEnd(',').Split(','))
        {
            if (ReadMember(entry.Trim(), members) is { } member)
            {
                members.Add(member);
            }
        }
        if (members.Count > MemberSet.MembersMax)
        {
            Refuse(ServeSettings.InitialCluster, $"more than {MemberSet.MembersMax} members");
        }
        members.Sort((left, right) => string.CompareOrdinal(left.Name, right.Name));
        return members;
    }

    private ClusterMember? ReadMember(string entry, List<ClusterMember> before)
    {
        var equals = entry.IndexOf('=', StringComparison.Ordinal);
        if (equals <= 0)
        {
            Refuse(ServeSettings.InitialCluster, $"\"{entry}\" is not NAME=URL");
            return null;
        }
        var name = entry[..equals];
        if (NameProblem(name) is { } nameProblem)
        {
            Refuse(ServeSettings.InitialCluster, nameProblem);
            return null;
        }
        if (!NodeUrl.TryParsePeer(entry[(equals + 1)..], out var url, out var problem))
        {
            Refuse(ServeSettings.InitialCluster, problem);
            return null;
        }
        url = Reachable(url, ServeSettings.InitialCluster);
        if (before.Find(member => member.Name == name) is { } first)
        {
            // Otherwise the name is mistyped, and the cluster would have a member less.
            if (_sources.Find(ServeSettings.InitialAdvertisePeerUrls)?.Text.Split(',').Length > 1)
            {
                Warn(ServeSettings.InitialCluster, $"a node has one peer address, so {name} gets {first.PeerUrl}");
                return null;
            }
            Refuse(ServeSettings.InitialCluster, $"the name {name} is listed twice; a node has one peer address");
            return null;
        }
        if (before.Find(member => member.PeerUrl == url) is { } other)
        {
            Refuse(ServeSettings.InitialCluster, $"{other.Name} and {name} have the same peer URL {url}");
            return null;
        }
        return new ClusterMember(name, url);
    }

    /// <returns>Null if no setting names it.</returns>
    private NodeUrl? ReadAdvertisePeer(string name, List<ClusterMember>? cluster)
    {
        const string Setting = ServeSettings.InitialAdvertisePeerUrls;
        var own = cluster?.Find(member => member.Name == name)?.PeerUrl;
        var given = ChoosePeerUrl(ReadUrls(Setting), Setting, own);
        if (given is { IsWildcard: true } && Discovers)
        {
            Refuse(Setting, $"{given}: other nodes cannot reach a wildcard address");
        }
        else if (given is not null)
        {
            given = Reachable(given, Setting);
        }
        // An invalid entry already has an error; a second one for the same mistake would confuse.
        if (cluster is { Count: > 0 } && own is null && _errors.Count == 0)
        {
            Refuse(ServeSettings.InitialCluster,
                $"this node's name {name} is not among {string.Join(", ", cluster.Select(member => member.Name))}; set --name");
        }
        else if (given is not null && own is not null && given != own)
        {
            Refuse(ServeSettings.InitialCluster,
                $"{name} has the peer URL {own}, but --initial-advertise-peer-urls says {given}");
        }
        return given ?? own;
    }

    private void RequireOneTransport(NodeHostOptions node)
    {
        var listenPeer = node.ListenPeerUrl;
        if (!MayMixTransports && _sources.Find(ServeSettings.InitialCluster) is not null
            && node.InitialCluster.FirstOrDefault(member => member.PeerUrl.IsZeroMq != listenPeer.IsZeroMq) is { } other)
        {
            Refuse(ServeSettings.ListenPeerUrls,
                $"{listenPeer} and the peer URL {other.PeerUrl} of {other.Name} differ: all members use ZeroMQ, or none");
        }
    }

    /// <summary>A running cluster moves between TCP and ZeroMQ member by member. In a new one it is a mistake.</summary>
    private bool MayMixTransports => _sources.Find(ServeSettings.InitialClusterState)?.Text == "existing";

    /// <summary>The node then finds out its own address.</summary>
    private bool Discovers => _sources.Find(DiscoverySettings.Discover) is not null;

    private string? ReadPeerKeys(NodeUrl listenPeer)
    {
        var directory = _sources.Find(ServeSettings.PeerKeys)?.Text;
        if (directory is not null && !listenPeer.IsZeroMq && !MayMixTransports)
        {
            Refuse(ServeSettings.PeerKeys, $"{listenPeer} cannot use keys; use peer URLs with zmq+tcp:");
        }
        return directory;
    }
}
