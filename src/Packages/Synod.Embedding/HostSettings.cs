using Synod.Api.Etcd.Hosting;
using Synod.Hosting;
using Synod.Hosting.Security;
using Synod.Node.Settings;
using Synod.Transport.Memory;
using Synod.Transport.Tls;
using Synod.TypedState.RequestIds;

namespace Synod;

/// <summary>Checks the settings of a node and translates them for its host.</summary>
internal static class HostSettings
{
    /// <summary>Translates the settings.</summary>
    /// <exception cref="NodeStartException">A setting is invalid. The message names it, in one line.</exception>
    public static NodeHostOptions Of(SynodNodeOptions options)
    {
        if (string.IsNullOrWhiteSpace(options.Name))
        {
            throw new NodeStartException("the node has no name: set Name");
        }
        if (options.DataDirectory is { } given && string.IsNullOrWhiteSpace(given))
        {
            throw new NodeStartException("DataDirectory is empty: name a directory, or remove it for NAME.synod");
        }
        if (options.StoreBytesMax < 0 || options.StateBytesMax < 0)
        {
            var setting = options.StoreBytesMax < 0 ? nameof(options.StoreBytesMax) : nameof(options.StateBytesMax);
            throw new NodeStartException($"{setting} is negative: set a number of bytes, or 0 for the default");
        }
        if (options.RequestIdBytesMax is < 0 or > IdRules.BytesMax)
        {
            throw new NodeStartException("RequestIdBytesMax is out of range: set up to 32 GiB, or 0 for the default");
        }
        if (options.RequestIdRetention < IdRules.RetentionMin || options.RequestIdRetention > IdRules.RetentionMax)
        {
            throw new NodeStartException(
                "RequestIdRetention is out of range: set a time from ten minutes (00:10:00) to a year (366.00:00:00)");
        }
        if (options.LeaderPriority is < 0 or > byte.MaxValue)
        {
            throw new NodeStartException("LeaderPriority is out of range: set a number from 0 to 255");
        }
        var members = options.Members.Select(member => new ClusterMember(member.Key, UrlOf(member.Key, member.Value)))
            .OrderBy(static member => member.Name, StringComparer.Ordinal).ToList();
        var isAlone = members.Count == 0;
        if (isAlone)
        {
            members = [new ClusterMember(options.Name, new NodeUrl("localhost", 0))];
        }
        var self = members.Find(member => member.Name == options.Name) ?? throw new NodeStartException(
            (options.Name == SynodNodeOptions.NameDefault
                ? "the Name of this instance is not set (Synod:Name). It must be one of the Members: "
                : $"{Shown(options.Name)} is not among the Members: ")
            + string.Join(", ", members.Select(member => member.Name)));
        var sameUrl = members.GroupBy(static member => member.PeerUrl).FirstOrDefault(static same => same.Count() > 1);
        if (sameUrl is not null)
        {
            var names = string.Join(" and ", sameUrl.Select(static member => member.Name));
            throw new NodeStartException($"the members {names} have the same URL {sameUrl.Key}");
        }
        var clients = options.ClientUrl is { Length: > 0 } url ? [Parse("ClientUrl", url)] : Array.Empty<NodeUrl>();
        var peers = members.Select(static member => member.PeerUrl);
        var tls = TlsOf(options, [.. clients, .. string.IsNullOrEmpty(options.Secret) ? peers : []]);
        var listen = ListenUrlOf(options, self.PeerUrl);
        var host = new NodeHostOptions
        {
            Name = options.Name,
            DataDirectory = options.DataDirectory is { } path
                ? UserPath.Resolve(path)
                : DeploymentRules.DefaultDirectoryOf(options.Name),
            ListenClientUrls = clients,
            // With a wildcard, synod status would ask its own machine for each member. Discovery finds the host later.
            AdvertiseClientUrls = options.Discovers ? clients
                : [.. clients.Select(each => each.IsWildcard ? each with { Host = self.PeerUrl.Host } : each)],
            ListenPeerUrl = listen,
            ClientTls = tls,
            PeerTls = tls,
            ClusterSecret = string.IsNullOrEmpty(options.Secret) ? null : options.Secret,
            Insecure = options.Insecure,
            Authentication = AuthenticationOf(options),
            InitialCluster = members,
            ExpectsExistingCluster = DeploymentRules.OnlyJoins(options),
            FoundsCluster = options.Init,
            Groups = options.StateMachines,
            QuotaBytes = options.StoreBytesMax,
            RefusesLongWrites = options.RefuseLongWrites,
            LeaderPriority = (byte)options.LeaderPriority,
            HttpApis = [static hosted => EtcdApi.For(hosted, [])],
            PeersInMemory = options.Network ?? (isAlone ? new MemoryNetwork() : null),
            FilesInMemory = options.Files,
        };
        host = host with { Backups = BackupSettings.PlanOf(options, host.DataDirectory) };
        if (options.Discovers)
        {
            host = DiscoverySettings.Add(
                host, options, isAlone && string.IsNullOrEmpty(options.ListenUrl) ? null : listen);
        }
        else if (isAlone && !options.Alone && host.ClusterSecret is not null)
        {
            // Each instance would be a cluster of its own.
            throw new NodeStartException("Secret is set, but the node has no peers: set Members or Discover");
        }
        if (PeerSecurity.ProblemOf(host) is { } problem)
        {
            throw new NodeStartException(ApplicationWording.Of(problem));
        }
        return options.HeartbeatInterval is { } heartbeat
            ? host with { HeartbeatInterval = heartbeat, ElectionTimeout = 10 * heartbeat }
            : host;
    }

    private static AuthenticationOptions AuthenticationOf(SynodNodeOptions options)
    {
        var password = string.IsNullOrEmpty(options.RootPassword) ? null : options.RootPassword.TrimEnd('\r', '\n');
        if (password is not null && AuthenticationStart.ProblemOf(password) is { } problem)
        {
            throw new NodeStartException($"RootPassword: {problem}");
        }
        return new AuthenticationOptions { IsRequired = options.RequireAuth, RootPassword = password };
    }

    private static string Shown(string name) => name == name.Trim() ? name : $"\"{name}\", with its white space,";

    private static TlsSettings? TlsOf(SynodNodeOptions options, List<NodeUrl> urls)
    {
        if (options.CertificatesDirectory is { Length: > 0 } directory)
        {
            return new CertificateAuthority(UserPath.Resolve(directory)).SettingsOf(options.Name);
        }
        return urls.Find(static url => url.IsTls) is { } secured
            ? throw new NodeStartException($"{secured} uses TLS: set CertificatesDirectory")
            : null;
    }

    /// <summary>The address to listen on. A host name stands for all addresses of this machine.</summary>
    private static NodeUrl ListenUrlOf(SynodNodeOptions options, NodeUrl self)
    {
        if (options.ListenUrl is { Length: > 0 } text)
        {
            var url = Parse("ListenUrl", text);
            if (self.IsTls && !url.IsTls)
            {
                throw new NodeStartException($"ListenUrl: {text} needs https:, as in this node's URL in Members");
            }
            return url.IsBindable ? url : throw new NodeStartException($"ListenUrl: {text} has no IP address");
        }
        return self.IsBindable ? self : self with { Host = "0.0.0.0" };
    }

    private static NodeUrl UrlOf(string member, string text)
    {
        var url = Parse($"Members: {member}", text);
        return url.IsWildcard
            ? throw new NodeStartException($"Members: the others cannot connect to {member} at {text}")
            : url;
    }

    private static NodeUrl Parse(string setting, string text) =>
        NodeUrl.TryParse(text.Trim(), out var url, out var problem)
            ? url
            : throw new NodeStartException($"{setting}: {problem}");
}
