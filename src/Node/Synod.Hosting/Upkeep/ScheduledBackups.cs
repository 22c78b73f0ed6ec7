using Synod.Hosting.Audit;
using Synod.Node;
using Synod.Node.Backup;
using Synod.Node.Checkup;
using Synod.Node.Machines;
using Synod.Paxos;
using Synod.Storage.Disks;

namespace Synod.Hosting.Upkeep;

/// <summary>
/// Carries out a <see cref="BackupPlan"/>. One loop does all the work, so backups never pile up. No other code of a
/// node touches the folder, because a mount can hang for good.
/// </summary>
internal sealed class ScheduledBackups(
    NodeLife life, BackupPlan plan, NewestBackup newest, BackupTurns turns, AuditClient audit) : IAsyncDisposable
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);

    /// <summary>The data cannot use up its reserve in this time.</summary>
    private static readonly TimeSpan InspectEvery = TimeSpan.FromSeconds(5);

    /// <summary>A mount that hangs must not keep the node from stopping, or from reporting that.</summary>
    private static readonly TimeSpan FolderWaitMax = TimeSpan.FromSeconds(5);

    private readonly Machine _machine = life.Context.Machine;
    private readonly BackupFolder _folder = new(plan, life.Context.Machine.Files, life.Context.Setup.Log);
    private readonly BackupMount _mount =
        new(plan.Directory, life.Context.Directory.Files.Path, life.Context.Machine.Files);
    private readonly Loops _loops = new(life.Context.Machine, e => life.Context.Fault.ThreadFailed("backups", e));
    private volatile BackupStamp? _dueSince;
    private volatile string? _failure;
    private volatile string? _folderProblem;
    private volatile LimitUse[] _room = [];
    private BackupName? _last;
    private int _failures;
    private Instant _retryAt;
    private Instant _inspectAt;
    private long _storedBytes;
    private long? _outOfSpaceAt;

    /// <summary>Why the last or the next backup is not good; otherwise empty. Any thread may read it.</summary>
    public string Problem => _folderProblem ?? _failure
        ?? (_dueSince is { Time: var due } && newest.Now?.Time - due > plan.AgeMaxOf(due)
            ? $"it has not ended since {due:u}. Check the mount of {plan.Directory}, and the members that share it"
            : "");

    /// <summary>The files that shall stay and those that fit, once that is known. Any thread may read it.</summary>
    public IReadOnlyList<LimitUse> Room => _room;

    public void Start() => _loops.Repeat(LookEvery, LookAsync);

    /// <summary>A cancelled attempt cleans its folder on the thread that cancels it, which can then hang.</summary>
    public async ValueTask DisposeAsync() => await Task.Run(() => _loops.DisposeAsync().AsTask())
        .WaitAsync(FolderWaitMax).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task LookAsync(CancellationToken stop)
    {
        // With a wrong clock of its own, this member would fill a later period with today's data.
        if (life.TimeOfDay.Read() is null || newest.Now is not { } now)
        {
            return;
        }
        var isDue = _last is null || !plan.Covers(_last.Stamp, now);
        if (isDue && !life.CanBackUp)
        {
            // The status shows a member that is not ready, and a learner leaves the work to the voters.
            _dueSince = null;
            _failure = null;
            isDue = false;
        }
        var begins = isDue && _machine.Now >= _retryAt;
        if (begins || _machine.Now >= _inspectAt)
        {
            await InspectAsync(now, stop).ConfigureAwait(false);
        }
        if (begins && _folderProblem is null)
        {
            await AttemptAsync(stop).ConfigureAwait(false);
        }
    }

    /// <summary>Finds a mount that is gone or hangs, and gives room back to the data.</summary>
    private async Task InspectAsync(BackupStamp now, CancellationToken stop)
    {
        var measuring = Task.Run(() => Measure(now), stop);
        await ((Task)measuring).WaitAsync(FolderWaitMax, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stop.ThrowIfCancellationRequested();
        if (!measuring.IsCompleted)
        {
            ReportFolder($"{plan.Directory} does not answer. Check its mount and the server behind it");
        }
        try
        {
            var room = await measuring.WaitAsync(stop).ConfigureAwait(false);
            _room = room?.FilesThatFit is { } fit ? [new(LimitKind.Backups, plan.Keep, fit)] : [];
            if (room?.ForData() is [_, ..] surplus)
            {
                _folder.GiveWay(now, room, surplus, stop);
            }
            _folderProblem = null;
        }
#pragma warning disable CA1031 // No state of the folder may stop the node.
        catch (Exception e)
#pragma warning restore CA1031
        {
            stop.ThrowIfCancellationRequested();
            ReportFolder(e.Message);
        }
        _inspectAt = _machine.Now + InspectEvery;
    }

    private void ReportFolder(string problem)
    {
        if (problem != _folderProblem)
        {
            life.Context.Setup.Log.BackupFolderUnusable(problem);
        }
        _folderProblem = problem;
    }

    /// <returns>Null if the folder does not exist yet.</returns>
    private BackupRoom? Measure(BackupStamp now)
    {
        _mount.Require();
        return _machine.Files.DirectoryExists(plan.Directory) ? MeasureRoom(_folder.FilesUpTo(now)) : null;
    }

    private BackupRoom MeasureRoom(IReadOnlyList<SavedBackup> files)
    {
        var (folder, data) = (Volume.Of(plan.Directory), Volume.Of(life.Context.Directory.Files.Path));
        return new(files, folder.FreeBytes, folder.TotalBytes, BackupReserve.BytesOf(folder, data, _storedBytes));
    }

    private async Task AttemptAsync(CancellationToken stop)
    {
        try
        {
            // The folder can have hung for hours.
            await CoverAsync(newest.Now!, stop).ConfigureAwait(false);
        }
        catch (BackupGaveWayException)
        {
            life.Context.Setup.Log.BackupGaveWay();
        }
#pragma warning disable CA1031 // No failure of a backup may stop the node, or the later backups.
        catch (Exception e)
#pragma warning restore CA1031
        {
            stop.ThrowIfCancellationRequested();
            _failure = e.Message;
            _failures++;
            _outOfSpaceAt ??= DiskErrors.IsOutOfSpace(e) ? 0 : null; // Not even an empty file fits.
            var pause = BackupPlan.RetryAfter(_failures);
            _retryAt = _machine.Now + pause;
            life.Context.Setup.Log.ScheduledBackupFailed(pause.TotalSeconds, e.Message);
        }
    }

    private async Task CoverAsync(BackupStamp now, CancellationToken stop)
    {
        _dueSince ??= now;
        _storedBytes = life.Stores.All.Sum(static store => store.EstimateBytes());
        var name = await _folder.CoverAsync(now, () => MakeRoom(now, stop), file => WriteAsync(file, stop), stop)
            .ConfigureAwait(false);
        if (name is null)
        {
            return;
        }
        if (name.LacksContent)
        {
            _failure = $"{name} lacks S3 objects that no member has. synod backup verify names them";
        }
        else
        {
            _failure = null;
            newest.Add([name.Stamp]);
        }
        _folder.Prune(name);
        _last = name;
        _dueSince = null;
        _failures = 0;
        _inspectAt = default;
    }

    private void MakeRoom(BackupStamp now, CancellationToken stop)
    {
        var room = MeasureRoom(_folder.FilesUpTo(now));
        _folder.MakeRoom(room, room.ForNext(_storedBytes, _outOfSpaceAt), stop);
        _outOfSpaceAt = null;
    }

    private async Task WriteAsync(Stream file, CancellationToken stop)
    {
        using var reserving = new ReservingStream(file, () => MeasureRoom([]));
        var subject = AuditObject.Of("directory", plan.Directory);
        try
        {
            await turns.RunScheduledAsync(
                turn => audit.RunAsync("backup", subject, () => life.BackupAsync(reserving, turn)), stop)
                .ConfigureAwait(false);
            await reserving.EndAsync(stop).ConfigureAwait(false);
        }
        catch (IOException e)
        {
            _failure = e.Message; // If the mount hangs, so does the removal of the file.
            throw;
        }
        finally
        {
            _outOfSpaceAt = reserving.OutOfSpaceAt;
        }
    }
}
