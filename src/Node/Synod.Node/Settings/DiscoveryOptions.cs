using Synod.Engine.Discovery;
using Synod.Engine.Membership;

namespace Synod.Node.Settings;

/// <summary>
/// Lets instances find each other, found their cluster, and join and leave it without an operator. They use mutual TLS,
/// with the cluster's secret or with certificates.
/// </summary>
internal sealed record DiscoveryOptions
{
    /// <summary>The port for other members, unless a setting names one.</summary>
    public const int PortDefault = 2380;

    /// <summary>More voters only make writes slower.</summary>
    public const int VotersMax = 9;

    /// <summary>
    /// Returns the addresses of all instances, also of those that are not ready. It may include this one, and some that
    /// have gone. It is called about once a second while a member is missing.
    /// </summary>
    public required Func<CancellationToken, Task<IReadOnlyList<NodeUrl>>> Find { get; init; }

    /// <summary>The number of voters, their delay, and this node's zone. An empty address is found out.</summary>
    public AutopilotOptions Autopilot { get; init; } = new();

    /// <summary>The empty instances that found a cluster together; null for the number of voters.</summary>
    public int? Founders { get; init; }

    /// <summary>
    /// How long a stopping node waits for others to take its vote. While they copy its Redis keys or S3 content, it
    /// waits up to an hour longer.
    /// </summary>
    public TimeSpan VoteTransferTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Gets the reason while the start waits for other instances.</summary>
    public Action<string>? Waiting { get; init; }

    /// <summary>The names under which the instances are found. A certificate for one admits an instance.</summary>
    internal IReadOnlyList<string> Names { get; init; } = [];

    /// <summary>The greeting with which this node has begun to found its cluster, or null.</summary>
    internal Greeting? Founding { get; init; }

    /// <summary>Why these settings cannot be used, with the flags of the server; null if they can.</summary>
    public string? Problem() =>
        Autopilot.Voters is < 1 or > VotersMax || Autopilot.Voters % 2 == 0
            ? $"--voters must be an odd number from 1 to {VotersMax}"
        : Founders is < 1 or > VotersMax ? $"--founders must be a number from 1 to {VotersMax}"
        : Autopilot.ReplaceAfter < TimeSpan.FromSeconds(1) || Autopilot.ReplaceAfter > TimeSpan.FromDays(365)
            ? "--replace-after must be from a second to a year"
        : Autopilot.Zone.Length > MemberEntry.TextCharactersMax || Autopilot.Zone.Any(char.IsControl)
            ? $"--zone must be one line of at most {MemberEntry.TextCharactersMax} characters"
        : null;
}
