using System.CommandLine;
using Synod.Hosting;
using Synod.Server.CommandLine;
using Synod.Server.Serving;

namespace Synod.Server.Commands;

/// <summary>The options of the commands that create a member of a new cluster.</summary>
/// <param name="command">Gets the options.</param>
internal sealed class FounderOptions(Command command)
{
    private static readonly string[] s_shown =
    [
        ServeSettings.Name, ServeSettings.DataDirectory, ServeSettings.InitialAdvertisePeerUrls,
        ServeSettings.InitialCluster, ServeSettings.InitialClusterToken, ServeSettings.ConfigFile.Name,
    ];

    /// <summary>With the default in place of these, each machine would found a cluster of its own.</summary>
    private static readonly string[] s_neverEmpty = [ServeSettings.InitialCluster, ServeSettings.ConfigFile.Name];

    private readonly SettingOptions _settings = new(command, s_shown, neverEmpty: s_neverEmpty);

    /// <summary>
    /// Reads the same sources as <c>synod serve</c>. Otherwise a unit that sets ETCD_DATA_DIR would restore to another
    /// directory than the node uses, and the cluster would start empty.
    /// </summary>
    public NodeHostOptions ReadNode(ParseResult parsed)
    {
        var node = ServeOptionsReader.ReadIdentity(_settings.Gather(parsed), out var errors, out var warnings)
            ?? throw new UserErrorException(errors);
        foreach (var warning in warnings)
        {
            parsed.InvocationConfiguration.Error.WriteLine($"synod: {warning}");
        }
        return node;
    }
}
