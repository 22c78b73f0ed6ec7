using Synod.Hosting.Audit;
using Synod.Node;
using Synod.Node.Backup;
using Synod.Node.Machines;
using Synod.Storage.Disks;

namespace Synod.Hosting.Upkeep;

/// <summary>Carries out a <see cref="BackupPlan"/>. One loop does all the work, so backups never pile up.</summary>
internal sealed class ScheduledBackups(
    NodeLife life, BackupPlan plan, NewestBackup newest, BackupTurns turns, AuditClient audit) : IAsyncDisposable
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);

    /// <summary>A mount that hangs must not keep the node from stopping.</summary>
    private static readonly TimeSpan StopWaitMax = TimeSpan.FromSeconds(5);

    private readonly BackupFolder _folder = new(plan, life.Context.Machine.Files, life.Context.Setup.Log);
    private readonly Loops _loops = new(life.Context.Machine, e => life.Context.Fault.ThreadFailed("backups", e));
    private volatile BackupStamp? _dueSince;
    private volatile string? _failure;
    private BackupName? _last;
    private int _failures;

    /// <summary>Why the last backup is not good; otherwise empty. Any thread may read it.</summary>
    public string Problem => _failure
        ?? (_dueSince is { Time: var due } && newest.Now?.Time - due > plan.AgeMaxOf(due)
            ? $"it has not ended since {due:u}. Check the mount of {plan.Directory}, and the members that share it"
            : "");

    public void Start() => _loops.Repeat(LookEvery, LookAsync);

    /// <summary>A cancelled attempt cleans its folder on the thread that cancels it, which can then hang.</summary>
    public async ValueTask DisposeAsync() => await Task.Run(() => _loops.DisposeAsync().AsTask()).WaitAsync(StopWaitMax)
        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task LookAsync(CancellationToken stop)
    {
        if (life.TimeOfDay.Read() is null)
        {
            return; // With a wrong clock of its own, this member would fill a later period with today's data.
        }
        if (newest.Now is not { } now || (_last is not null && plan.Covers(_last.Stamp, now)))
        {
            return;
        }
        if (!life.CanBackUp)
        {
            // The status shows a member that is not ready, and a learner leaves the work to the voters.
            _dueSince = null;
            _failure = null;
            return;
        }
        try
        {
            await CoverAsync(now, stop).ConfigureAwait(false);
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
            var pause = BackupPlan.RetryAfter(_failures);
            life.Context.Setup.Log.ScheduledBackupFailed(pause.TotalSeconds, e.Message);
            await life.Context.Machine.DelayAsync(pause, stop).ConfigureAwait(false);
        }
    }

    private async Task CoverAsync(BackupStamp now, CancellationToken stop)
    {
        _dueSince ??= now;
        var name = await _folder.CoverAsync(now, file => WriteAsync(file, stop), stop).ConfigureAwait(false);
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
    }

    private async Task WriteAsync(Stream file, CancellationToken stop)
    {
        var storedBytes = life.Stores.All.Sum(static store => store.EstimateBytes());
        using var reserving = new ReservingStream(file, () =>
        {
            var (folder, data) = (Volume.Of(plan.Directory), Volume.Of(life.Context.Directory.Files.Path));
            return (folder.FreeBytes, BackupReserve.BytesOf(folder, data, storedBytes));
        });
        var subject = AuditObject.Of("directory", plan.Directory);
        await turns.RunScheduledAsync(
            turn => audit.RunAsync("backup", subject, () => life.BackupAsync(reserving, turn)), stop)
            .ConfigureAwait(false);
    }
}
