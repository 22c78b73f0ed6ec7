using System.Globalization;
using Synod.Hosting.Cluster;

namespace Synod.Server.Development;

/// <summary>The options of <c>synod dev</c>.</summary>
/// <param name="Nodes">The number of nodes.</param>
/// <param name="Fresh">Delete the data of an earlier start.</param>
/// <param name="DataDirectory">Where the nodes' directories are.</param>
/// <param name="Restarts">Restart a node that dies.</param>
internal sealed record DevOptions(int Nodes, bool Fresh, string DataDirectory, bool Restarts)
{
    /// <summary>The most nodes.</summary>
    public const int NodesMax = 5;

    /// <summary>etcd's client port.</summary>
    public const int FirstClientPortDefault = 2379;

    /// <summary>Redis clients use another port of the same node: 6379 for 2379, 26379 for 22379.</summary>
    private const int RedisPortOffset = 4_000;

    /// <summary>ZeroMQ clients use another port of the same node: 5555 for 2379, 25555 for 22379.</summary>
    private const int ZeroMqPortOffset = 3_176;

    private const string Host = "127.0.0.1";
    private const int PortStep = 10_000;

    /// <summary>The first node's client port.</summary>
    public int FirstClientPort { get; init; } = FirstClientPortDefault;

    /// <summary>Whether the nodes serve Redis clients too.</summary>
    public bool ServesRedis { get; init; } = true;

    /// <summary>Whether the nodes serve ZeroMQ clients too.</summary>
    public bool ServesZeroMq { get; init; } = true;

    /// <summary>Whether the nodes serve ZEO clients, with an object database.</summary>
    public bool ServesZeo { get; init; }

    /// <summary>Whether the terminal shows the live view, in which keys kill and revive nodes.</summary>
    public bool IsLive { get; init; }

    /// <summary>Whether the nodes serve S3 clients, with an object store.</summary>
    public bool ServesS3 { get; init; }

    /// <summary>The names and addresses of the nodes. The ports are those of etcd's examples.</summary>
    public IReadOnlyList<DevNodePlan> Plans => [.. Enumerable.Range(1, Nodes).Select(Plan)];

    /// <summary>The directory of a node, which may not exist yet.</summary>
    public string DirectoryOf(string node) => Path.Combine(DataDirectory, node);

    /// <summary>The name of the node with a number.</summary>
    public static string NameOf(int number) => string.Create(CultureInfo.InvariantCulture, $"n{number}");

    // 2379, 22379, 32379, ...
    private DevNodePlan Plan(int number)
    {
        var port = number == 1 ? FirstClientPort : FirstClientPort + number * PortStep;
        return new DevNodePlan(
            NameOf(number), new NodeUrl(Host, port), new NodeUrl(Host, port + 1), port + RedisPortOffset,
            port + ZeroMqPortOffset);
    }
}

/// <summary>One node of the cluster.</summary>
/// <param name="Name">Its name.</param>
/// <param name="ClientUrl">Where clients reach it.</param>
/// <param name="PeerUrl">Where the other nodes reach it.</param>
/// <param name="RedisPort">The port for Redis clients.</param>
/// <param name="ZeroMqPort">The port for ZeroMQ clients.</param>
internal sealed record DevNodePlan(string Name, NodeUrl ClientUrl, NodeUrl PeerUrl, int RedisPort, int ZeroMqPort)
{
    private const int ZeoPortOffset = 5_721;

    /// <summary>The port for ZEO clients: 8100 for 2379, 28100 for 22379.</summary>
    public int ZeoPort => ClientUrl.Port + ZeoPortOffset;

    private const int S3PortOffset = 6_621;

    /// <summary>The address for S3 clients: port 9000 for 2379, 29000 for 22379.</summary>
    public NodeUrl S3Url => ClientUrl with { Port = ClientUrl.Port + S3PortOffset };
}
