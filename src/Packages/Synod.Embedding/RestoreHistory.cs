using System.Globalization;
using System.Security.Cryptography;
using Synod.Hosting.Backup;

namespace Synod;

/// <summary>
/// The starts that have restored a backup, in a file beside it. A setting that stays would otherwise found a second
/// cluster after the loss of a disk. Each line has the backup's fingerprint, the bump and the member.
/// </summary>
internal sealed class RestoreHistory
{
    /// <summary>They include the random id of the backup. A later backup can get the same file name.</summary>
    private const int FingerprintBytes = 4096;

    private readonly string _path;
    private readonly string _fingerprint;

    private RestoreHistory(FileStream backup)
    {
        var start = new byte[FingerprintBytes];
        var length = RandomAccess.Read(backup.SafeFileHandle, start, backup.Position);
        _path = $"{backup.Name}.restored";
        _fingerprint = Convert.ToHexStringLower(SHA256.HashData(start.AsSpan(0, length)), 0, 8);
    }

    /// <summary>Returns null if the stream is no file.</summary>
    public static RestoreHistory? Of(Stream backup) =>
        backup is FileStream file && File.Exists(file.Name) ? new RestoreHistory(file) : null;

    /// <summary>The highest bump with which a member has restored the backup; null if it never has.</summary>
    public long? BumpOf(string member) =>
        Read().Where(restore => restore.Member == member).Max(static restore => (long?)restore.Bump);

    /// <returns>A warning if the file cannot be written, or null.</returns>
    public string? Add(string member, long bump)
    {
        try
        {
            File.AppendAllText(_path, $"{_fingerprint} {bump} {member}\n");
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return $"cannot note this restore in {_path}. Remove the setting now; otherwise an empty "
                + "directory gets the backup again";
        }
    }

    private List<(long Bump, string Member)> Read() =>
    [
        .. (File.Exists(_path) ? File.ReadAllLines(_path) : []).Select(static line => line.Split(' ', 3))
            .Where(words => words.Length == 3 && words[0] == _fingerprint)
            .Select(static words => (
                long.TryParse(words[1], CultureInfo.InvariantCulture, out var bump)
                    ? bump
                    : BackupFile.SkippedRevisionsDefault,
                words[2])),
    ];
}
