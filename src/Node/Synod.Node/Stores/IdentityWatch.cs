using Synod.Node.Directories;
using Synod.Node.Logging;
using Synod.Storage.Disks;

namespace Synod.Node.Stores;

/// <summary>
/// Verifies and repairs the identity files of one directory while the node runs, and logs a failed save. Dispose it
/// before the directory.
/// </summary>
internal sealed class IdentityWatch : IDisposable
{
    private readonly NodeDirectory _directory;
    private readonly NodeJournals _node;
    private readonly IDisk _disk;
    private readonly TimeSpan _pause;
    private readonly ITimer _timer;
    private readonly Lock _verifying = new();

    /// <summary>The files whose repair has failed. They are counted and logged once.</summary>
    private HashSet<string> _unrepaired = [];
    private bool _isDisposed;

    public IdentityWatch(NodeDirectory directory, NodeJournals node, TimeSpan pause)
    {
        (_directory, _node, _disk, _pause) = (directory, node, directory.Files.OpenDisk(), pause);
        directory.Identity.SaveFailed += ReportFailedSave;
        _timer = node.Machine.Time.CreateTimer(_ => Verify(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _timer.Change(pause, Timeout.InfiniteTimeSpan);
    }

    public void Dispose()
    {
        _directory.Identity.SaveFailed -= ReportFailedSave;
        lock (_verifying)
        {
            _isDisposed = true;
            _timer.Dispose();
        }
    }

    /// <summary>The pause begins afterwards, so a stalled disk holds only one thread.</summary>
    private void Verify()
    {
        lock (_verifying)
        {
            if (_isDisposed)
            {
                return;
            }
            if (_directory.Identity.Verify(_disk, _node.Machine.Pause) is { } damages)
            {
                foreach (var (file, why, obstacle) in damages)
                {
                    Report(file, why, obstacle);
                }
                _unrepaired = [.. damages.Where(static d => d.Obstacle is not null).Select(static d => d.File)];
            }
            _timer.Change(_pause, Timeout.InfiniteTimeSpan);
        }
    }

    private void ReportFailedSave(string fault) => _node.Log.IdentityNotSaved(fault);

    private void Report(string file, string why, string? obstacle)
    {
        var (path, isNew) = (Path.Combine(_directory.Files.Path, file), !_unrepaired.Contains(file));
        if (isNew)
        {
            _node.CountDamage();
        }
        if (obstacle is null)
        {
            _node.Log.IdentityRepaired(path, why);
        }
        else if (isNew)
        {
            _node.Log.IdentityNotRepaired(path, why, obstacle);
        }
    }
}
