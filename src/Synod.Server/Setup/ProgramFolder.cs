using Synod.Server.CommandLine;

namespace Synod.Server.Setup;

/// <summary>An unpacked archive. It goes to every member, where all users can read it, so it has no secrets.</summary>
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

    /// <summary>Returns the folder for an installation to copy.</summary>
    /// <exception cref="UserErrorException">It is no archive, or it has a key or one of these backups.</exception>
    public string ForCopy(IEnumerable<string> backups)
    {
        if (!IsArchive)
        {
            throw new UserErrorException(
            [
                $"{Installation.Executable} is missing. Install the package, or move the program's folder there. Or "
                + "run this command from an unpacked archive",
            ]);
        }
        foreach (var secret in backups.Concat(Directory.EnumerateFiles(path, "*.key", SearchOption.AllDirectories)))
        {
            RequireOutside(secret);
        }
        return path;
    }
}
