using System.Text;
using Synod.Engine;
using Synod.KeyValue.Compaction;
using Synod.KeyValue.Watches;
using Synod.Paxos;

namespace Synod.Node.Settings;

/// <summary>The settings that decide the life of a node. <c>NodeHostOptions</c> describes them.</summary>
internal sealed record NodeSettings(string Name, string DataDirectory, IReadOnlyList<ClusterMember> InitialCluster)
{
    public const int JoinElectionTimeouts = 20;

    /// <summary>By default this is longer than a round of inquiries in which a member is silent.</summary>
    private const int CallElectionTimeouts = 5;

    public required string InitialClusterToken { get; init; }

    public required NodeUrl ListenPeerUrl { get; init; }

    public required TimeSpan HeartbeatInterval { get; init; }

    public byte LeaderPriority { get; init; }

    public required TimeSpan ElectionTimeout { get; init; }

    public IReadOnlyList<NodeUrl> AdvertiseClientUrls { get; init; } = [];

    public string? PeerKeysDirectory { get; init; }

    public DiscoveryOptions? Discovery { get; init; }

    public bool ExpectsExistingCluster { get; init; }

    /// <summary>Whether an empty directory founds a cluster only because the members are on loopback.</summary>
    public bool IsTrial { get; init; }

    /// <summary>
    /// Gets the reason whenever an empty directory has found no cluster for a while. Without it, the start fails.
    /// </summary>
    public Action<string>? StillWaits { get; init; }

    public CompactionOptions Compaction { get; init; } = new();

    public ulong? SnapshotCount { get; init; }

    public long QuotaBytes { get; init; }

    public int RequestBytesMax { get; init; }

    public bool RefusesLongWrites { get; init; }

    public bool RequiresUsers { get; init; }

    /// <inheritdoc cref="ServedClients.CertificateHolders"/>
    public bool AdmitsCertificates { get; init; }

    public TimeSpan WatchProgressInterval { get; init; } = new WatchLimits().ProgressInterval;

    public bool TurnsInline { get; init; }

    /// <summary>The number of APIs with addresses of their own. Each needs memory.</summary>
    public int FurtherApis { get; init; }

    public TimeSpan JoinTimeout => ElectionTimeout * JoinElectionTimeouts;

    /// <summary>Within this time, the members of a running cluster call a member that they miss.</summary>
    public TimeSpan CallTimeout => ElectionTimeout * CallElectionTimeouts;

    /// <summary>The id of the cluster: an FNV-1a hash of the token and all members.</summary>
    public ulong ClusterId
    {
        get
        {
            // A cluster keeps its id when it turns TLS on.
            var texts = InitialCluster
                .SelectMany(static m => (string[])[m.Name, $"{m.PeerUrl with { IsTls = false }}"]);
            // A zero byte ends each text. Otherwise "ab", "c" and "a", "bc" would have the same hash.
            var hash = texts.Prepend(InitialClusterToken)
                .Aggregate(Fnv1a.Start, static (sum, text) => Fnv1a.Of([.. Encoding.UTF8.GetBytes(text), 0], sum));
            return hash == 0 ? 1 : hash;
        }
    }

    /// <summary>The initial members with their numbers. Names are in order, and the first has number 1.</summary>
    public IReadOnlyList<InitialMember> Founders =>
    [
        .. InitialCluster.Select(static (member, index) => new InitialMember(
            new NodeId((uint)index + 1), member.Name, [member.PeerUrl.ToString()])),
    ];
}
