using System.ComponentModel;
using System.Diagnostics;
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
    public static bool IsNewer(string? version) => Compare(version, OwnVersion) > 0;

    /// <summary>Positive if the first version is the later one; null if one of them is unknown.</summary>
    public static int? Compare(string? first, string? second) =>
        NumberOf(first) is { } one && NumberOf(second) is { } other ? one.CompareTo(other) : null;

    /// <summary>Null if the program is for another system. Its copy on a member then tells the version.</summary>
    public async Task<string?> ReadVersionAsync()
    {
        if (this == Own)
        {
            return OwnVersion;
        }
        try
        {
            var executable = Path.GetFullPath(Path.Combine(path, "synod"));
            var result = await Process.RunAndCaptureTextAsync(executable, ["--version"]).ConfigureAwait(false);
            return result.ExitStatus.ExitCode == 0 ? result.StandardOutput.Trim() : null;
        }
        catch (Win32Exception)
        {
            return null;
        }
    }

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

    /// <summary>A fourth number is a checksum, which has no order.</summary>
    private static Version? NumberOf(string? version) => Version.TryParse(version?.Split('+', '-')[0], out var number)
        ? new Version(number.Major, number.Minor, Math.Max(number.Build, 0))
        : null;

    private static bool IsOfProgram(string file) =>
        Path.GetFileName(file).Split('.', 2) is ["synod"] or ["synod", "dbg" or "deps.json" or "runtimeconfig.json"]
            or ["LICENSE"] or ["THIRD-PARTY", "txt"]
        || Path.GetExtension(file) is ".so" or ".dll" or ".pdb";
}
