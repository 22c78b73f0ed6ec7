using Synod.Engine.Lifecycle;
using Synod.Node.Settings;
using Synod.Simulation.WholeNodes.Files;

namespace Synod.Simulation.WholeNodes;

/// <summary>What an operator gives to a node.</summary>
/// <param name="Name">The name of the member.</param>
/// <param name="InitialCluster">The members in <c>--initial-cluster</c>.</param>
internal sealed record CommandLine(string Name, IReadOnlyList<ClusterMember> InitialCluster)
{
    /// <summary>Whether <c>--initial-cluster-state</c> is <c>existing</c>, in a world that sets it.</summary>
    public bool IsExisting { get; init; }

    /// <summary>The stores whose flags are set.</summary>
    public IReadOnlyList<StoreName> Flags { get; init; } = [];

    /// <summary>A store that the program cannot run, as in an application; null if it can run all.</summary>
    public StoreName? LacksCodeOf { get; init; }

    /// <summary>Not null for an instance that finds its cluster. It then has no initial members.</summary>
    public DiscoveryOptions? Discovery { get; init; }

    public byte LeaderPriority { get; init; }

    /// <summary>No simulated address is loopback.</summary>
    public Exposure ExposureOf(NodeMachine machine) => new()
    {
        ClientUrls = machine.World.Options.HasClientPorts ? [$"https://{machine.Url.Host}:2379"] : [],
        MemberUrls = [machine.Url.ToString()],
        MembersProveThemselves = true,
        CertificatesNameUsers = true,
        Founds = machine.World.Options.UsesInit ? null : !IsExisting,
    };

    public NodeSettings ToSettings(NodeMachine machine) => new(
        Name, NodeDisk.DataDirectory, Discovery is null ? InitialCluster : [new ClusterMember(Name, machine.Url)])
    {
        InitialClusterToken = "simulated",
        ListenPeerUrl = machine.Index % 2 == 0 ? machine.Url : machine.Url with { Host = "0.0.0.0" },
        HeartbeatInterval = TimeSpan.FromMilliseconds(100),
        ElectionTimeout = TimeSpan.FromSeconds(1),
        Discovery = Discovery,
        LeaderPriority = LeaderPriority,
        ExpectsExistingCluster = !ExposureRule.Founds(ExposureOf(machine)),
        RequiresUsers = ExposureRule.ClientsOf(ExposureOf(machine)) == ServedClients.Users,
        Compaction = machine.World.Options.Compaction,
        QuotaBytes = machine.World.Options.QuotaBytes,
        TurnsInline = machine.Index % 2 == 0,
    };
}
