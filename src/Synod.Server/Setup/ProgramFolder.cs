using Synod.Server.CommandLine;

namespace Synod.Server.Setup;

/// <summary>An unpacked archive or the output of a build. All users of a member can read its installed copy.</summary>
internal sealed class ProgramFolder(string path)
{
    public static ProgramFolder Own { get; } = new(AppContext.BaseDirectory);

    private bool IsArchive => File.Exists(Path.Combine(path, "deploy", Installation.UnitName));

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
