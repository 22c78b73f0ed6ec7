using System.Globalization;
using System.Text;
using Synod.Node.Directories;
using Synod.Storage.Disks;

namespace Synod.Node.Backup;

/// <summary>
/// The file of a recovery that has not ended. While it exists, no node starts with the old numbers. It has a line for
/// each log: the group, and the last number that was known to be chosen. A second attempt needs that, because the first
/// has chosen all that the member had accepted.
/// </summary>
internal sealed class RecoveryNote
{
    public const string Name = "recovering";

    private readonly OfflineFiles _offline;
    private readonly IDataFiles _files;
    private readonly List<string> _lines;

    /// <summary>Creates the file, or reads that of an earlier attempt.</summary>
    public RecoveryNote(OfflineFiles offline, IDataFiles files)
    {
        (_offline, _files) = (offline, files);
        var text = Encoding.ASCII.GetString(offline.Machine.Files.ReadAll(FullName) ?? []);
        _lines = [.. text.Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries)];
        Save();
    }

    private string FullName => Path.Combine(_files.Path, Name);

    /// <summary>Stores the last certain number of a group, or returns that of an earlier attempt.</summary>
    public long Keep(uint group, long certain)
    {
        var start = string.Create(CultureInfo.InvariantCulture, $"{group} ");
        if (_lines.Find(line => line.StartsWith(start, StringComparison.Ordinal)) is { } kept)
        {
            return long.TryParse(kept.AsSpan(start.Length), CultureInfo.InvariantCulture, out var number)
                ? number : throw new IOException($"{FullName} is damaged; begin again with your copy of the directory");
        }
        _lines.Add(string.Create(CultureInfo.InvariantCulture, $"{start}{certain}"));
        Save();
        return certain;
    }

    public void Delete()
    {
        _offline.Machine.Files.Delete(FullName);
        _offline.Machine.Files.SyncDirectory(_files.Path);
    }

    private void Save() =>
        _offline.Write(_files, Name, Encoding.ASCII.GetBytes(string.Concat(_lines.Select(static l => l + "\n"))));
}
