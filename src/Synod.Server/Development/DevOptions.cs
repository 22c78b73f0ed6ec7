using System.Globalization;
using Synod.Node.Settings;
using Synod.Server.Serving.Apis;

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

    /// <summary>The token of the cluster.</summary>
    public const string Token = "synod-dev";

    private const string Host = "127.0.0.1";
    private const int PortStep = 10_000;

    /// <summary>The first node's client port.</summary>
    public int FirstClientPort { get; init; } = FirstClientPortDefault;

    /// <summary>The further APIs that the nodes serve.</summary>
    public IReadOnlyList<ApiDescriptor> Apis { get; init; } = [.. ApiDescriptor.All.Where(api => api.DevFlag is null)];

    /// <summary>The APIs that are left out, because one of their ports is in use.</summary>
    public IReadOnlyList<ApiDescriptor> ApisWithoutPorts { get; init; } = [];

    /// <summary>Whether the terminal shows the live view, in which keys kill and revive nodes.</summary>
    public bool IsLive { get; init; }

    /// <summary>The names and addresses of the nodes. The ports are those of etcd's examples.</summary>
    public IReadOnlyList<DevNodePlan> Plans => [.. Enumerable.Range(1, Nodes).Select(Plan)];

    /// <summary>Whether the founders are prepared as by <c>synod init</c>. A single node needs no founding.</summary>
    public bool IsPrepared => Nodes > 1;

    /// <summary>The data directory of a node.</summary>
    public string DataOf(string node) => Path.Combine(DirectoryOf(node), "data");

    /// <summary>The directory of a node, which may not exist yet.</summary>
    public string DirectoryOf(string node) => Path.Combine(DataDirectory, node);

    /// <summary>The name of the node with a number.</summary>
    public static string NameOf(int number) => string.Create(CultureInfo.InvariantCulture, $"n{number}");

    // 2379, 22379, 32379, ...
    private DevNodePlan Plan(int number)
    {
        var port = number == 1 ? FirstClientPort : FirstClientPort + number * PortStep;
        return new DevNodePlan(NameOf(number), new NodeUrl(Host, port), new NodeUrl(Host, port + 1));
    }
}

/// <summary>One node of the cluster.</summary>
/// <param name="Name">Its name.</param>
/// <param name="ClientUrl">Where clients reach it.</param>
/// <param name="PeerUrl">Where the other nodes reach it.</param>
internal sealed record DevNodePlan(string Name, NodeUrl ClientUrl, NodeUrl PeerUrl)
{
    /// <summary>The port of an API. For Redis it is 6379 beside 2379, and 26379 beside 22379.</summary>
    public int PortOf(ApiDescriptor api) => ClientUrl.Port - DevOptions.FirstClientPortDefault + api.Port;
}
