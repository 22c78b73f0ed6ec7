using System.Security.Cryptography;
using System.Text;
using Synod.Node.Checkup;
using static System.FormattableString;

namespace Synod.Hosting;

/// <summary>Lists the settings of a node that must be equal on all members. It has no secret.</summary>
internal static class EqualSettings
{
    /// <summary>A longer value is cut and gets a checksum, because the reports must stay short.</summary>
    private const int CharactersMax = 40;

    public static List<SharedSetting> Of(NodeHostOptions options) =>
    [
        new("auto-compaction-retention", options.Compaction switch
        {
            { Period.Ticks: > 0 } timed => Invariant($"{timed.Period.TotalSeconds} s"),
            { Revisions: var count } => Invariant($"{count}"),
        }),
        new("max-request-bytes", Invariant($"{options.RequestBytesMax}")),
        new("refuse-long-writes", TextOf(options.RefusesLongWrites)),
        new("insecure", TextOf(options.Insecure)),
        new("auth-token", options.Authentication.Jwt is null ? "simple" : "jwt"),
        .. options.SharedApiSettings.Select(static setting => setting with { Value = Shortened(setting.Value) }),
    ];

    public static string TextOf(bool value) => value ? "true" : "false";

    private static string Shortened(string value)
    {
        var checksum = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(value)), 0, sizeof(int));
        return value.Length <= CharactersMax ? value : $"{value[..CharactersMax]}... ({checksum})";
    }
}
