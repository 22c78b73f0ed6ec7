using Synod.Node.Settings;
using static Synod.Api.ZooKeeper.Monitoring.FourLetterWords;

namespace Synod.Api.ZooKeeper.Monitoring;

/// <summary>The lines of <c>conf</c>. A tick is a heartbeat, and one port serves elections and the log.</summary>
internal static class ConfigurationLines
{
    private const int NoPort = -1;

    public static long BytesOfFiles(ZooKeeperApi api) =>
        // Exists reads the length too, so a file that is deleted meanwhile causes no exception.
        new DirectoryInfo(api.Directory).EnumerateFiles().Sum(static file => file.Exists ? file.Length : 0);

    /// <param name="api">The API.</param>
    /// <param name="ownPort">The port of the connection that asks. It is preferred among several.</param>
    /// <param name="fileBytes">From <see cref="BytesOfFiles"/>.</param>
    public static IEnumerable<string> Of(ZooKeeperApi api, int? ownPort, long fileBytes)
    {
        var (node, host, options) = (api.Store.Service.Node, api.Node.Options, api.Store.Options);
        var ticks = (long)(host.ElectionTimeout / host.HeartbeatInterval);
        List<(string Name, object Value)> lines =
        [
            ("clientPort", PortOf("zookeeper://")), ("secureClientPort", PortOf("zookeepers://")),
            ("dataDir", api.Directory), ("dataDirSize", fileBytes), ("dataLogDir", api.Directory),
            ("dataLogSize", fileBytes), ("tickTime", (long)host.HeartbeatInterval.TotalMilliseconds),
            ("maxClientCnxns", 0), ("minSessionTimeout", options.GrantTimeout(0)),
            ("maxSessionTimeout", options.GrantTimeout(int.MaxValue)), ("clientPortListenBacklog", -1),
            ("serverId", node.Status.Self.Number),
        ];
        var isCluster = node.Members.Count > 1;
        if (isCluster)
        {
            lines.AddRange(
                ("initLimit", ticks), ("syncLimit", ticks), ("electionAlg", 3),
                ("electionPort", host.ListenPeerUrl.Port), ("quorumPort", host.ListenPeerUrl.Port),
                ("peerType", node.Configuration.Voters.Contains(node.Status.Self) ? 0 : 1));
        }
        foreach (var (name, value) in lines)
        {
            yield return Invariant($"{name}={value}");
        }
        if (!isCluster)
        {
            yield break;
        }
        yield return "membership: ";
        foreach (var member in node.Members.OrderBy(static member => member.Id.Number))
        {
            if (member.PeerUrls is [var text, ..] && NodeUrl.TryParsePeer(text, out var url, out _))
            {
                var role = member.IsLearner ? "observer" : "participant";
                var name = url.Host.Contains(':', StringComparison.Ordinal) ? $"[{url.Host.Trim('[', ']')}]" : url.Host;
                yield return Invariant($"server.{member.Id.Number}={name}:{url.Port}:{url.Port}:{role}");
            }
        }
        yield return Invariant($"version={node.Membership.List?.Number ?? 0:x}");

        int PortOf(string scheme) => api.ListenUrls.Where(url => url.StartsWith(scheme, StringComparison.Ordinal))
            .Select(static url => Uri.TryCreate(url, UriKind.Absolute, out var parsed) ? parsed.Port : NoPort)
            .OrderBy(port => port != ownPort).FirstOrDefault(NoPort);
    }
}
