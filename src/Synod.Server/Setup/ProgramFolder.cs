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

    private Dictionary<string, string> Digests => field ??= UserFiles.Use(() => Directory.GetFiles(path)
        .Where(IsOfProgram).ToDictionary(static file => Path.GetFileName(file), DigestOf));

    /// <summary>Whether the output of <c>synod --version</c> names a later version than that of this process.</summary>
    public static bool IsNewer(string? version) =>
        Version.TryParse(version?.Split('+', '-')[0], out var other)
        && other > Version.Parse(OwnVersion.Split('+', '-')[0]);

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

    /// <summary>The files of <see cref="ForCopy"/>, each with its path in the installed folder.</summary>
    public IEnumerable<(string Path, string File)> Files() =>
        (IsArchive ? Directory.GetFiles(path, "*", SearchOption.AllDirectories) : ForCopy([]))
            .Select(file => (Path.GetRelativePath(path, file).Replace(Path.DirectorySeparatorChar, '/'), file));

    /// <exception cref="UserErrorException">The file or folder is in the archive.</exception>
    public void RequireOutside(string secret)
    {
        var prefix = Path.TrimEndingDirectorySeparator(path) + Path.DirectorySeparatorChar;
        if (IsArchive && Path.GetFullPath(secret).StartsWith(prefix, StringComparison.Ordinal))
        {
            throw new UserErrorException(
                [$"{secret} is secret, but all users of the members can read their copy of {path}; keep it outside"]);
        }
    }

    /// <summary>Returns what an installation copies: a whole archive, or else only the files of the program.</summary>
    /// <exception cref="UserErrorException">It has no executable, or is an archive with a key or a backup.</exception>
    public string[] ForCopy(IEnumerable<string> backups)
    {
        if (!File.Exists(Path.Combine(path, "synod")))
        {
            throw new UserErrorException(
                [$"{path} has no executable to install; use the package, an archive, or the output of dotnet publish"]);
        }
        if (!IsArchive)
        {
            return [.. Directory.GetFiles(path).Where(IsOfProgram).Order(StringComparer.Ordinal)];
        }
        foreach (var secret in backups.Concat(Directory.EnumerateFiles(path, "*.key", SearchOption.AllDirectories)))
        {
            RequireOutside(secret);
        }
        return [Path.Combine(path, ".")];
    }

    private static bool IsOfProgram(string file) =>
        Path.GetFileName(file).Split('.', 2) is ["synod"] or ["synod", "dbg" or "deps.json" or "runtimeconfig.json"]
        || Path.GetExtension(file) is ".so" or ".dll" or ".pdb";
}
