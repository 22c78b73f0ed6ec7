using Synod.Hosting.Metrics;
using Synod.ZooKeeper;
using static Synod.Api.ZooKeeper.Monitoring.FourLetterWords;

namespace Synod.Api.ZooKeeper.Monitoring;

/// <summary>The lines of <c>srvr</c>, <c>stat</c>, <c>cons</c> and <c>mntr</c>. The apply actor reads them.</summary>
internal sealed class StatusLines(ZooKeeperApi api)
{
    private const string Leader = "leader";
    private const string Standalone = "standalone";

    private TreeService Service => api.Store.Service;

    private Traffic Traffic => api.Traffic;

    private string Mode => Service.Node.Members.Count == 1 ? Standalone
        : Service.Node.Status.Leader == Service.Node.Status.Self ? Leader
        : Service.Node.Configuration.Voters.Contains(Service.Node.Status.Self) ? "follower" : "observer";

    /// <summary>ZooKeeper counts the root twice. Operators compare this number before and after an import.</summary>
    private int Nodes => Service.State.Nodes.Count + 1;

    private long Outstanding => api.Connections.Sum(static each => each.Figures.Outstanding);

    public IEnumerable<string> Status(bool listsClients)
    {
        yield return $"Zookeeper version: {FourLetterWords.Version}";
        foreach (var line in listsClients ? Connections(isBrief: true).Prepend("Clients:") : [])
        {
            yield return line;
        }
        var (latency, commands) = (Traffic.Latency, Service.CommandBytes);
        yield return Invariant($"Latency min/avg/max: {latency.Min}/{latency.Mean:0.0###}/{latency.Max}");
        yield return Invariant($"Received: {Traffic.Received}");
        yield return Invariant($"Sent: {Traffic.Sent}");
        yield return Invariant($"Connections: {api.Connections.Count()}");
        yield return Invariant($"Outstanding: {Outstanding}");
        yield return Invariant($"Zxid: 0x{Service.State.Zxids.Last:x}");
        yield return $"Mode: {Mode}";
        yield return Invariant($"Node count: {Nodes}");
        if (Mode == Leader)
        {
            yield return Invariant($"Proposal sizes last/min/max: {commands.Last}/{commands.Min}/{commands.Max}");
        }
    }

    public IEnumerable<string> Connections(bool isBrief) =>
        api.Connections.Select(each => each.Figures.LineOf(isBrief ? null : each.Session, each.IsReading)).Append("");

    public IEnumerable<string> Monitor(FileDescriptors? files)
    {
        var (state, latency) = (Service.State, Traffic.Latency);
        List<(string Name, object Value)> lines =
        [
            ("version", FourLetterWords.Version), ("server_state", Mode),
            ("avg_latency", Invariant($"{latency.Mean:0.0###}")), ("max_latency", latency.Max),
            ("min_latency", latency.Min), ("packets_received", Traffic.Received), ("packets_sent", Traffic.Sent),
            ("num_alive_connections", api.Connections.Count()), ("outstanding_requests", Outstanding),
            ("znode_count", Nodes), ("watch_count", Service.Watches.CountByTable),
            ("ephemerals_count", state.Nodes.Ephemerals), ("approximate_data_size", state.Nodes.ContentBytes),
        ];
        if (files is { } known)
        {
            lines.AddRange(
                ("open_file_descriptor_count", known.Open), ("max_file_descriptor_count", (long)known.Limit));
        }
        lines.AddRange(
        [
            ("uptime", (long)api.Uptime.TotalMilliseconds), ("global_sessions", state.Sessions.Count),
            .. SizesOf("client_response", Traffic.ReplyBytes),
        ]);
        if (Mode != Standalone)
        {
            lines.Add(("quorum_size", Service.Node.Members.Count(static member => !member.IsLearner)));
        }
        foreach (var (name, value) in Mode == Leader ? lines.Concat(OfLeader()) : lines)
        {
            yield return Invariant($"zk_{name}\t{value}");
        }
    }

    private static (string, object)[] SizesOf(string name, Tally bytes) =>
        [($"last_{name}_size", bytes.Last), ($"max_{name}_size", bytes.Max), ($"min_{name}_size", bytes.Min)];

    private (string, object)[] OfLeader()
    {
        var node = Service.Node;
        var heard = node.Members
            .Where(member => member.Id != node.Status.Self && node.LastHeartbeatOf(member.Id) is not null).ToList();
        var followers = heard.Count(static member => !member.IsLearner);
        return
        [
            ("pending_syncs", Service.Attached.Count(static client => client.IsSyncing)),
            .. SizesOf("proposal", Service.CommandBytes), ("learners", heard.Count),
            ("synced_observers", heard.Count - followers), ("followers", followers), ("synced_followers", followers),
        ];
    }
}
