using Synod.Paxos;

namespace Synod.Node.Checkup;

/// <summary>What a member says about its settings and its machine. <see cref="CheckRules"/> judges it.</summary>
internal sealed record MemberFacts
{
    /// <inheritdoc cref="NodeHealth.CanFoundAgain"/>
    public bool CouldFoundCluster { get; init; }

    /// <inheritdoc cref="Stores.StallWatch.WriteTime"/>
    public TimeSpan WriteTime { get; init; }

    /// <summary>The damaged files that it has found since its start.</summary>
    public long DamagedFiles { get; init; }

    /// <summary>The addresses on which it listens to other machines without TLS.</summary>
    public IReadOnlyList<string> PlainUrls { get; init; } = [];

    /// <summary>The first end among its certificates and their authorities; the last instant without TLS.</summary>
    public DateTimeOffset CertificateEnd { get; init; } = DateTimeOffset.MaxValue;

    /// <summary>The subject of the certificate that ends first.</summary>
    public string CertificateName { get; init; } = "";

    /// <summary>Why its TLS files would be refused, now or after its next start; otherwise empty.</summary>
    public string CertificateProblem { get; init; } = "";

    /// <summary>Why its version of the application cannot use a typed state; otherwise empty.</summary>
    public string StateProblem { get; init; } = "";

    public UpkeepFacts Upkeep { get; init; } = UpkeepFacts.None;

    public IReadOnlyList<LimitUse> Limits { get; init; } = [];

    /// <summary>The voters whose heartbeats do not arrive.</summary>
    public IReadOnlyList<NodeId> Unheard { get; init; } = [];

    public IReadOnlyList<SharedSetting> SharedSettings { get; init; } = [];

    public NextStart NextStart { get; init; } = NextStart.Same;

    public IReadOnlyList<ClientCertificate> ClientCertificates { get; init; } = [];

    /// <summary>Whether it has facts that only travel behind the gate of format 9.</summary>
    public bool NeedsGate => SharedSettings.Count > 0 || NextStart != NextStart.Same || ClientCertificates.Count > 0
        || Upkeep.LostKeys.Length > 0;

    public MemberFacts BeforeGate() => this with
    {
        SharedSettings = [],
        NextStart = NextStart.Same,
        ClientCertificates = [],
        Upkeep = Upkeep with { LostKeys = "" },
    };
}

/// <summary>How much of a limit a member uses.</summary>
/// <param name="Kind">The limit.</param>
/// <param name="Used">The use, in bytes or as a count.</param>
/// <param name="Max">The limit, in the same unit.</param>
/// <param name="Store">For <see cref="LimitKind.StoreMemory"/>, the store.</param>
internal readonly record struct LimitUse(LimitKind Kind, long Used, long Max, string Store = "");

/// <summary>The limits that a member reports. The numbers are on the wire.</summary>
internal enum LimitKind : byte
{
    Quota = 1,
    Disk = 2,
    Inodes = 3,
    StoreMemory = 4,
    Heap = 5,
    Connections = 6,
    OpenFiles = 7,

    /// <summary>The scheduled backups that shall stay, of those for which their folder has room.</summary>
    Backups = 8,
}
