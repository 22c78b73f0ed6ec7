using Microsoft.Extensions.Logging;
using Synod.Contracts;
using Synod.Engine.Lifecycle;
using Synod.Node.Directories;
using Synod.Node.Logging;
using Synod.Node.Machines;
using Synod.Storage.Disks;

namespace Synod.Node.Cluster;

/// <summary>The files in which the <see cref="ProgressLedger"/> outlasts a restart. Any thread may use it.</summary>
/// <param name="machine">The machine.</param>
/// <param name="takeUnsaved">See <see cref="ProgressLedger.TakeUnsaved"/>.</param>
/// <param name="log">Gets the errors of the disk, which do not stop the node.</param>
internal sealed class ProgressFiles(Machine machine, Func<StoreName, byte[]?> takeUnsaved, ILogger log)
{
    /// <summary>Each store has its own file, so that giving up a store also deletes what is remembered of it.</summary>
    private const string FileName = "progress";

    /// <summary>The shortest time between two writes of a file. They are not synced.</summary>
    private static readonly TimeSpan SaveGap = TimeSpan.FromMilliseconds(100);

    /// <summary>The ledger has another lock, because a stalled disk holds this one.</summary>
    private readonly Lock _saving = new();
    private readonly Dictionary<StoreName, IUnsyncedFile> _files = [];
    private readonly SortedList<uint, (string Path, DataIdentity Identity)> _places = [];
    private readonly Signal _unsaved = new();
    private bool _isSaveFailing;

    /// <summary>The identity of the node's data directory.</summary>
    public DataIdentity Identity => _places[StoreName.Keys.Number].Identity;

    /// <summary>Tells whether the files that have been opened are copies.</summary>
    public BirthFile OpenBirthFile() => new(
        machine.Files, Path.GetDirectoryName(_places[StoreName.Keys.Number].Path)!, Identity, [.. _places.Values]);

    /// <summary>Opens the file of a store. No file is saved while <paramref name="load"/> takes its bytes.</summary>
    public void Open(StoreName store, DataIdentity directory, IDataFiles files, Action<byte[]> load)
    {
        var file = files.OpenUnsynced(FileName, ProgressLedger.SavedBytesMax);
        var saved = new byte[ProgressLedger.SavedBytesMax];
        try
        {
            file.Read(saved);
        }
        catch (IOException e)
        {
            log.ProgressNotKept(e.Message);
        }
        lock (_saving)
        {
            load(saved);
            _files[store] = file;
            _places[store.Number] = (Path.Combine(files.Path, FileName), directory);
        }
    }

    public void Close(StoreName store)
    {
        lock (_saving)
        {
            Save();
            _files.Remove(store);
        }
    }

    public void SaveSoon() => _unsaved.Set();

    public async Task RunAsync(CancellationToken stop)
    {
        while (true)
        {
            await _unsaved.WaitAsync(stop);
            lock (_saving)
            {
                Save();
            }
            await machine.DelayAsync(SaveGap, stop);
        }
    }

    private void Save()
    {
        foreach (var (store, file) in _files)
        {
            if (takeUnsaved(store) is not { } bytes)
            {
                continue;
            }
            var error = file.Write(0, bytes);
            if (error is not null && !_isSaveFailing)
            {
                log.ProgressNotKept(error);
            }
            _isSaveFailing = error is not null;
        }
    }
}
