using System.Globalization;
using Synod.Engine.Membership;
using Synod.Hosting;
using Synod.Hosting.Discovery;
using Synod.Node.Settings;
using Synod.Server.Serving.Apis;

namespace Synod.Server.Serving;

/// <summary>The settings of instances that find each other.</summary>
internal static class DiscoverySettings
{
    public const string Discover = "discover";
    public const string Zone = "zone";

    private const string Voters = "voters";
    private const string Founders = "founders";
    private const string ReplaceAfter = "replace-after";

    public static readonly IReadOnlyList<ServeSetting> All =
    [
        new(Discover, "NAME:PORT",
            "A name in the DNS with the addresses of all instances, or srv:NAME. They then found, join and leave the "
            + "cluster by themselves. [default: none]"),
        new(Voters, "N", "With discover: the wanted number of voters; further instances are learners. [default: 3]"),
        new(Founders, "N", "With discover: the empty instances that found a cluster together. [default: voters]"),
        new(Zone, "NAME",
            "Members that can fail together have the same zone. Three copies of S3 content lie in different zones, and "
            + "with discover so do the voters. [default: none]"),
        new(ReplaceAfter, "TIME", "With discover: the time after which a dead voter is replaced. [default: 10s]"),
    ];

    /// <summary>Adds the settings to those of a node.</summary>
    public static NodeHostOptions AddTo(NodeHostOptions node, ISettingReader reader)
    {
        if (reader.ReadText(Discover) is not { } text)
        {
            // Each instance would otherwise be a cluster of its own.
            foreach (var setting in All.Where(
                setting => setting.Name != Zone && reader.ReadText(setting.Name) is not null))
            {
                reader.Refuse(setting.Name, $"it needs --{Discover}");
            }
            return node;
        }
        if (!DnsSource.TryParse(text, out var source, out var problem) || node.ListenPeerUrl.IsZeroMq)
        {
            reader.Refuse(Discover, problem ?? "instances use TLS, so their peer URLs cannot be those of ZeroMQ");
            return node;
        }
        var defaults = new AutopilotOptions();
        var name = reader.ReadText(ServeSettings.Name) is null ? Environment.MachineName : node.Name;
        node = node with
        {
            Name = name,
            InitialCluster = node.InitialCluster is [var alone] ? [alone with { Name = name }] : node.InitialCluster,
            ListenPeerUrl = reader.ReadText(ServeSettings.ListenPeerUrls) is null
                ? new NodeUrl("0.0.0.0", source.Port)
                : node.ListenPeerUrl,
            Discovery = new DiscoveryOptions
            {
                Find = source.FindAsync,
                Names = source.Names,
                Founders = Number(Founders, reader),
                Autopilot = new AutopilotOptions
                {
                    Voters = Number(Voters, reader) ?? defaults.Voters,
                    ReplaceAfter = reader.ReadInterval(ReplaceAfter, defaults.ReplaceAfter),
                    Zone = reader.ReadText(Zone)?.Trim() ?? "",
                    PeerUrl = reader.ReadText(ServeSettings.InitialAdvertisePeerUrls)?.Trim() ?? "",
                },
            },
        };
        if (node.Discovery.Problem() is { } wrong)
        {
            reader.Refuse(Discover, wrong);
        }
        return node;
    }

    private static int? Number(string setting, ISettingReader reader)
    {
        if (reader.ReadText(setting) is not { } text)
        {
            return null;
        }
        if (!int.TryParse(text.Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out var number))
        {
            reader.Refuse(setting, $"\"{text}\" is not a whole number");
        }
        return number;
    }
}
