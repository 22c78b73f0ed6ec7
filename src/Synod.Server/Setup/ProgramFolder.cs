using System.Reflection;
using System.Security.Cryptography;
using Synod.Server.CommandLine;

namespace Synod.Server.Setup;

/// <summary>An unpacked archive or the output of a build. All users of a member can read its installed copy.</summary>
internal sealed class ProgramFolder(string path)
{
    public static ProgramFolder Own { get; } = new(AppContext.BaseDirectory);

    /// <summary>Whether <see cref="Own"/> can be installed. The .NET tool has no executable.</summary>
    public bool IsForMembers => OperatingSystem.IsLinux() && File.Exists(Path.Combine(path, "synod"));

    private static string OwnVersion => typeof(ProgramFolder).Assembly
        .GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion;

    private bool IsArchive => File.Exists(Path.Combine(path, "deploy", Installation.UnitName));

    private Dictionary<string, string> Digests =>
        field ??= UserFiles.Use(() => Files().ToDictionary(static file => Path.GetFileName(file), DigestOf));

    /// <summary>Whether the output of <c>synod --version</c> names a later version than that of this process.</summary>
    public static bool IsNewer(string? version) => NumberOf(version) is { } other && other > NumberOf(OwnVersion);

    public static bool IsOlder(string? version) => NumberOf(version) is { } other && other < NumberOf(OwnVersion);

    /// <summary>Says that a machine keeps another program than this process; otherwise null.</summary>
    public static string? KeptNote(Installation machine, ProgramFolder? offered) => machine switch
    {
        { ReplacesProgram: true } or { HasProgram: false } => null,
        _ when machine.InstalledVersion == OwnVersion => null,
        { HasPackage: true } => $"the program stays {machine.InstalledVersion}, because apt upgrades the package",
        _ when offered?.IsInstalledOn(machine) == true => null,
        _ => $"the program stays {machine.InstalledVersion}, although you run {OwnVersion}",
    };

    public static string DigestOf(string file)
    {
        using var content = File.OpenRead(file);
        return Convert.ToHexStringLower(SHA256.HashData(content));
    }

    public bool IsInstalledOn(Installation machine) =>
        Digests.All(each => machine.HasFile($"{Installation.ProgramDirectory}/{each.Key}", each.Value));

    /// <summary>Operators copy an archive to the members by hand, too.</summary>
    /// <exception cref="UserErrorException">The file or folder is in the archive.</exception>
    public void RequireOutside(string secret)
    {
        var prefix = Path.TrimEndingDirectorySeparator(path) + Path.DirectorySeparatorChar;
        if (IsArchive && Path.GetFullPath(secret).StartsWith(prefix, StringComparison.Ordinal))
        {
            throw new UserErrorException(
                [$"{secret} is secret, but would be in each copy of {path}; keep it outside"]);
        }
    }

    /// <summary>
    /// The files that an installation copies. Any other file can be a secret, such as a backup that was saved there.
    /// </summary>
    /// <exception cref="UserErrorException">The folder has no executable.</exception>
    public string[] Files() => File.Exists(Path.Combine(path, "synod"))
        ? [.. Directory.GetFiles(path).Where(IsOfProgram).Order(StringComparer.Ordinal)]
        : throw new UserErrorException(
            [$"{path} has no executable to install; use the package, an archive, or the output of dotnet publish"]);

    private static Version? NumberOf(string? version) =>
        Version.TryParse(version?.Split('+', '-')[0], out var number) ? number : null;

    private static bool IsOfProgram(string file) =>
        Path.GetFileName(file).Split('.', 2) is ["synod"] or ["synod", "dbg" or "deps.json" or "runtimeconfig.json"]
            or ["LICENSE"] or ["THIRD-PARTY", "txt"]
        || Path.GetExtension(file) is ".so" or ".dll" or ".pdb";
}
