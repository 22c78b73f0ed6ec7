using System.Text;
using Synod.Node;
using Synod.Node.Backup;
using Synod.Node.Checkup;
using Synod.Node.Machines;
using Synod.Storage.Disks;

namespace Synod.Hosting.Upkeep;

/// <summary>
/// Knows when the newest backup of one kind began. Members learn it from each other's reports, and each keeps
/// it in a small file. So it changes no store, and outlasts the member that took the backup. Any thread may use it.
/// </summary>
internal sealed class NewestBackup : IAsyncDisposable
{
    private static readonly TimeSpan SaveEvery = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly NodeLife _life;
    private readonly Func<UpkeepFacts, BackupStamp?> _reported;
    private readonly IFileSystem _files;
    private readonly string _path;
    private readonly Loops _loops;
    private volatile BackupStamp? _known;
    private BackupStamp? _saved;

    public NewestBackup(NodeLife life, string noteName, Func<UpkeepFacts, BackupStamp?> reported)
    {
        _life = life;
        _reported = reported;
        _files = life.Context.Machine.Files;
        _path = Path.Combine(life.Context.Directory.Files.Path, noteName);
        _loops = new Loops(life.Context.Machine, e => life.Context.Fault.ThreadFailed("backups", e));
        UseNote(() => _saved = BackupStamp.Parse(Encoding.ASCII.GetString(_files.ReadAll(_path) ?? [])));
        _known = _saved;
        _loops.Repeat(SaveEvery, Save);
    }

    /// <summary>The present second of this cluster; null while the node belongs to none.</summary>
    public BackupStamp? Now => _life.Keys.Node.Membership.List is { } list
        ? new(list.ClusterId ^ list.Origin, DateTimeOffset.FromUnixTimeSeconds(_life.Checkup.Now.ToUnixTimeSeconds()))
        : null;

    /// <summary>Returns null if no backup is known. It does not wait for the disk.</summary>
    public BackupStamp? Read()
    {
        var reports = _life.Context.Links.Reports;
        var facts = _life.Keys.Node.Members.Select(member => reports.FactsOf(member.Id)?.Upkeep ?? UpkeepFacts.None);
        Add([.. facts.Select(_reported)]);
        return Now is { } now ? BackupStamp.Newest([_known], now) : null;
    }

    public void Add(IReadOnlyList<BackupStamp?> good)
    {
        if (Now is { } now)
        {
            lock (_gate)
            {
                // A clock that is behind for a while must not erase what is known.
                _known = BackupStamp.Newest(good.Append(_known), now) ?? _known;
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _loops.DisposeAsync().ConfigureAwait(false);
        Save();
    }

    /// <summary>A lost or torn note only makes the backup seem older, so each time is tried once.</summary>
    private void Save()
    {
        if (_known is { } known && known != _saved)
        {
            _saved = known;
            UseNote(() => _files.Write(_path, [Encoding.ASCII.GetBytes(known.ToString())]));
        }
    }

    private void UseNote(Action use)
    {
        if (_files.IsInMemory)
        {
            return;
        }
        try
        {
            use();
        }
        catch (Exception e) when (DiskErrors.IsFailure(e))
        {
            _life.Context.Setup.Log.BackupNoteFailed(e.Message);
        }
    }
}
