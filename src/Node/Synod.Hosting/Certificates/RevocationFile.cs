using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Microsoft.Extensions.Logging;
using Synod.Hosting.Security;
using Synod.Storage.Disks;

namespace Synod.Hosting.Certificates;

/// <summary>
/// A copy of the revocations in the data directory, one id a line. The peer port opens before the log is applied, and
/// without a majority a node may not learn that the end of its log was chosen.
/// </summary>
internal sealed class RevocationFile(IFileSystem files, string directory, ILogger log)
{
    private readonly string _path = Path.Combine(directory, "revoked");
    private volatile ImmutableHashSet<ulong> _saved = [];
    private string? _problem;

    public ImmutableHashSet<ulong> Saved => _saved;

    /// <summary>Damage does not stop the node, because the log and the peers have the same ids.</summary>
    public void Load() => Use(() =>
    {
        var bytes = files.IsInMemory ? null : files.ReadAll(_path);
        foreach (var line in Encoding.ASCII.GetString(bytes ?? []).Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            if (ulong.TryParse(line, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var id))
            {
                _saved = _saved.Add(id);
            }
            else
            {
                Report("a line is damaged");
            }
        }
    });

    /// <summary>One thread at a time may call it, with all ids so far.</summary>
    public void Save(ImmutableHashSet<ulong> ids) => Use(() =>
    {
        if (ids.Count > _saved.Count && !files.IsInMemory)
        {
            var next = _path + FileDisk.TemporaryEnding;
            files.Write(next, [Encoding.ASCII.GetBytes(string.Concat(ids.Order().Select(static id => $"{id:x16}\n")))]);
            files.Move(next, _path);
            files.SyncDirectory(directory);
        }
        _saved = ids;
    });

    private void Use(Action use)
    {
        try
        {
            use();
        }
        catch (Exception e) when (DiskErrors.IsFailure(e))
        {
            Report(e.Message);
        }
    }

    private void Report(string problem)
    {
        if (problem != _problem)
        {
            _problem = problem;
            log.RevocationFileFailed(_path, problem);
        }
    }
}
