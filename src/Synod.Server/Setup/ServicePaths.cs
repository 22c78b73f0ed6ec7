using Synod.Server.Serving;

namespace Synod.Server.Setup;

/// <summary>Decides which directories the service can write under its unit, and still finds after a restart.</summary>
internal static class ServicePaths
{
    /// <summary>The system empties these, or the unit hides them or gives the service temporary ones.</summary>
    private static readonly string[] s_notKept =
        ["/tmp", "/var/tmp", "/run", "/var/run", "/var/lock", "/dev", "/proc", "/sys", "/home", "/root"];

    /// <summary>Only ReadWritePaths opens these, and that never names the backups.</summary>
    private static readonly string[] s_readOnly = ["/usr", "/etc", "/boot", "/efi", "/bin", "/sbin", "/lib"];

    public static IEnumerable<string> MistakesIn(IReadOnlyDictionary<string, string> settings) => new[]
    {
        MistakeIn(settings.GetValueOrDefault(ServeSettings.DataDirectory), s_notKept),
        MistakeIn(settings.GetValueOrDefault(BackupSettings.Folder), [.. s_notKept, .. s_readOnly]),
    }.OfType<string>();

    private static string? MistakeIn(string? path, string[] refused)
    {
        if (path is null)
        {
            return null;
        }
        var parts = path.Split('/', StringSplitOptions.RemoveEmptyEntries);
        if (path is not ['/', _, ..] || path.AsSpan().ContainsAny(" \"'\\%") || parts.ContainsAny(".", ".."))
        {
            return $"{path}: the service needs a full path without .., spaces, quotes, \\ and %";
        }
        var plain = $"/{string.Join('/', parts)}/";
        return Array.Find(refused, top => plain.StartsWith(top + "/", StringComparison.Ordinal)) is { } found
            ? $"{path}: the service cannot keep files below {found}; choose a place such as /srv or /mnt"
            : null;
    }
}
