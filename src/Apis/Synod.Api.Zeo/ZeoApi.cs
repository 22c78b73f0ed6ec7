using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Synod.Api.Zeo.Connections;
using Synod.Api.Zeo.Databases;
using Synod.Engine;
using Synod.Engine.Membership;
using Synod.Hosting;
using Synod.Hosting.Cluster;
using Synod.Hosting.Http;
using Synod.Hosting.Serving;

namespace Synod.Api.Zeo;

/// <summary>Serves the clients of ZEO, so that applications with ZODB use a replicated database without a change.</summary>
internal sealed class ZeoApi : IConnectionApi
{
    private readonly IReadOnlyList<ZeoDatabase> _databases;
    private readonly IReadOnlyDictionary<string, StateMachineNode> _groups;
    private readonly MemberBoard? _members;
    private readonly ILogger _log;
    private readonly ConcurrentDictionary<ZeoConnection, bool> _connections = new();
    private readonly ConcurrentDictionary<string, CommandWindow> _windows = new();

    /// <summary>Creates the API.</summary>
    /// <param name="node">The node. It must have the groups of all databases.</param>
    /// <param name="databases">The databases.</param>
    /// <param name="listenUrls">Where to listen: <c>zeo://host:port</c> or <c>unix://</c> and a path.</param>
    /// <param name="loggers">Where to log.</param>
    public ZeoApi(
        HostedNode node, IReadOnlyList<ZeoDatabase> databases, IReadOnlyList<string> listenUrls, ILoggerFactory loggers)
        : this((node ?? throw new ArgumentNullException(nameof(node))).Groups, databases, loggers) =>
        (ListenUrls, Clients, _members, Memory, RefusesLongWrites) = (
            listenUrls, node.ContextOf("zeo"), node.Node.Node.Membership,
            new(node.Memory.MemoryBytes, node.Ledger, node.Spill),
            node.Options.RefusesLongWrites);

    /// <summary>Creates an API that does not listen. Connections are given to <see cref="ServeAsync"/>.</summary>
    /// <param name="groups">The nodes of the databases by the names of their groups.</param>
    /// <param name="databases">The databases.</param>
    /// <param name="loggers">Where to log.</param>
    public ZeoApi(
        IReadOnlyDictionary<string, StateMachineNode> groups, IReadOnlyList<ZeoDatabase> databases, ILoggerFactory loggers)
    {
        (_groups, _databases) = (groups, databases);
        _log = loggers.CreateLogger("Synod.Api.Zeo");
        Troubles = new ClientLog("ZEO", _log);
    }

    /// <summary>Whether it refuses transactions that would delay other clients for more than about 100 ms.</summary>
    public bool RefusesLongWrites { get; init; }

    internal string Cluster => ClusterMark.TextOf(_members?.List);

    internal ClientLog Troubles { get; }

    internal ClientMemory Memory { get; init; } = new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    /// <summary>The source of the timers that look for stalled clients.</summary>
    internal TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Connections inside this process have no users.</summary>
    internal ClientContext Clients { get; } = new("zeo");

    /// <summary>One search at a time goes through many transactions.</summary>
    internal SemaphoreSlim Searches { get; } = new(1);

    /// <inheritdoc/>
    public string Scheme => "zeo";

    /// <inheritdoc/>
    public IReadOnlyList<string> ListenUrls { get; } = [];

    /// <inheritdoc/>
    public async Task ServeAsync(ConnectionContext connection)
    {
        ArgumentNullException.ThrowIfNull(connection);
        var served = new ZeoConnection(connection, this, _log);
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

    /// <summary>Closes all connections. The clients continue at other nodes.</summary>
    public ValueTask DisposeAsync()
    {
        foreach (var connection in _connections.Keys)
        {
            connection.Close("this node stops");
        }
        return default;
    }

    internal bool TryFind(string name, out ZeoDatabase database, out StateMachineNode node)
    {
        database = _databases.FirstOrDefault(each => each.Name == name)!;
        node = database is null ? null! : _groups[database.GroupName];
        return database is not null;
    }

    /// <summary>The other databases of the cluster, also those that this node does not serve.</summary>
    internal IEnumerable<(string Name, StateMachineNode Node)> DatabasesBeside(ZeoDatabase database) =>
        _groups.Keys.Union(_members?.Catalogue.Stores.Select(static store => store.Text) ?? [])
            .Except([database.GroupName]).Select(ZeoDatabase.OfGroup).OfType<ZeoDatabase>()
            .Select(other => (other.Name, _groups.GetValueOrDefault(other.GroupName)
                ?? throw new PackFailedException($"this member does not run the database {other.Name}")));

    internal CommandWindow WindowOf(ZeoDatabase database) =>
        _windows.GetOrAdd(database.Name, _ => new CommandWindow(Memory.CommandsBytesMax / _databases.Count));

    /// <summary>The answer to the probe <c>ruok</c>: the state of all databases in JSON.</summary>
    internal async Task<byte[]> DescribeStatusAsync()
    {
        var databases = await Task.WhenAll(_databases.Select(DescribeAsync)).ConfigureAwait(false);
        var json = JsonSerializer.SerializeToUtf8Bytes(databases.ToDictionary(), StatusJson.Default.Status);
        var message = new byte[Protocol.ZeoMessage.LengthBytes + json.Length];
        BinaryPrimitives.WriteInt32BigEndian(message, json.Length);
        json.CopyTo(message, Protocol.ZeoMessage.LengthBytes);
        return message;
    }

    private async Task<KeyValuePair<string, Dictionary<string, object?>>> DescribeAsync(ZeoDatabase database)
    {
        var node = _groups[database.GroupName];
        // Only a linearizable read waits until a new member has joined its cluster.
        var (status, failure) = await node
            .QueryAsync(linearizable: !node.Status.Serving, _ => database.Hub.Describe().ToDictionary())
            .ConfigureAwait(false);
        return new(database.Name, failure is null ? status : new() { ["fault"] = node.Fault ?? failure.ToString() });
    }
}

/// <summary>Log messages of the ZEO API.</summary>
internal static partial class ZeoLog
{
    [LoggerMessage(LogLevel.Information, "The ZEO client at {Address} is disconnected (connection {Id}): {Reason}")]
    public static partial void ConnectionClosed(this ILogger log, EndPoint? address, string id, string reason);

    [LoggerMessage(LogLevel.Warning, "A pack of database {Name} has failed: {Reason}")]
    public static partial void PackFailed(this ILogger log, string name, string reason);

    [LoggerMessage(
        LogLevel.Warning,
        "A pack of database {Name} has removed old revisions, but no objects. Database {Referrer} can refer to them: "
        + "it has references to other databases, or records that cannot be read. Set --zeo-pack-gc false, and remove "
        + "unreachable objects with a tool that reads all databases, such as zc.zodbdgc.")]
    public static partial void PackKeptObjects(this ILogger log, string name, string referrer);
}
