using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.AspNetCore.Connections;
using Synod.Api.ZooKeeper.Connections;
using Synod.Api.ZooKeeper.Monitoring;
using Synod.Hosting;
using Synod.Hosting.Http;
using Synod.Hosting.Limits;
using Synod.Hosting.Serving;
using Synod.Paxos;
using Synod.ZooKeeper;

namespace Synod.Api.ZooKeeper;

/// <summary>Serves the clients of ZooKeeper from a <see cref="ZooKeeperStore"/>.</summary>
internal sealed class ZooKeeperApi : IConnectionApi
{
    /// <summary>Room for the longest usual request, so that all APIs fit into a small node.</summary>
    private const long ShareBytesMin = 1 << 20;

    private readonly ConcurrentDictionary<ZooKeeperConnection, bool> _connections = new();
    private readonly long _startedAt = Stopwatch.GetTimestamp();
    private readonly TreeMetrics _metrics;

    /// <summary>Creates the API.</summary>
    /// <param name="node">The node. It must have the group of the store.</param>
    /// <param name="store">The tree.</param>
    /// <param name="listenUrls">Where to listen: <c>zookeeper://host:port</c>, or <c>zookeepers:</c> for TLS.</param>
    public ZooKeeperApi(HostedNode node, ZooKeeperStore store, IReadOnlyList<string> listenUrls)
    {
        ArgumentNullException.ThrowIfNull(node);
        ArgumentNullException.ThrowIfNull(store);
        (Node, Store, ListenUrls, Clients) = (node, store, listenUrls, node.ContextOf(TreeState.Name));
        var longest = Math.Max(ShareBytesMin, store.Options.RequestBytesMax);
        Requests = new ByteBudget(Clients.Claim("requests", node.Memory.RequestsBytesMax, longest))
        {
            Spill = Clients.Spill,
        };
        Answers = new ByteBudget(Clients.Claim("answers", node.Memory.AnswersBytesMax, longest))
        {
            Spill = Clients.Spill,
        };
        store.WatchShare = Clients.Claim("watches", node.Memory.WatchBacklogsBytesMax, ShareBytesMin);
        store.WatchShare.Used = () => store.Service.Watches.Bytes;
        Log = new ClientLog("ZooKeeper", node.Http.Loggers.CreateLogger("Synod.Api.ZooKeeper"));
        _metrics = new TreeMetrics(this);
    }

    /// <inheritdoc/>
    public string Scheme => "zookeeper";

    /// <inheritdoc/>
    public IReadOnlyList<string> ListenUrls { get; }

    /// <inheritdoc/>
    public bool RunsInline => true;

    internal HostedNode Node { get; }

    internal ZooKeeperStore Store { get; }

    internal ClientContext Clients { get; }

    internal ByteBudget Requests { get; }

    internal ByteBudget Answers { get; }

    internal ClientLog Log { get; }

    internal Traffic Traffic { get; } = new();

    internal TimeSpan Uptime => Stopwatch.GetElapsedTime(_startedAt);

    /// <summary>Where the journal and the snapshots of the tree are.</summary>
    internal string Directory => Path.GetFullPath(Path.Combine(Node.Options.DataDirectory, "groups", TreeState.Name));

    internal IEnumerable<ZooKeeperConnection> Connections => _connections.Select(static entry => entry.Key);

    /// <summary>Whether this member can open a session now.</summary>
    internal bool IsServing => Store.Service.Node.Status is { Serving: true } status && status.Leader != NodeId.None;

    /// <inheritdoc/>
    public async Task ServeAsync(ConnectionContext connection)
    {
        ArgumentNullException.ThrowIfNull(connection);
        using var served = new ZooKeeperConnection(connection, this);
        _connections[served] = true;
        try
        {
            await served.RunAsync().ConfigureAwait(false);
        }
        finally
        {
            _connections.TryRemove(served, out _);
        }
    }

    /// <summary>Closes all connections. The clients resume their sessions at other members.</summary>
    public ValueTask DisposeAsync()
    {
        foreach (var connection in Connections)
        {
            connection.Close(null);
        }
        _metrics.Dispose();
        return default;
    }
}
