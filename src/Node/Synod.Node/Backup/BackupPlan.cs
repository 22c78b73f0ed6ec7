namespace Synod.Node.Backup;

/// <summary>The settings of scheduled backups, and the decisions that follow. See docs/decisions/0122.</summary>
/// <param name="Directory">The folder of the files.</param>
/// <param name="After">Returns the first occurrence of the schedule after a time.</param>
/// <param name="Keep">How many files of this cluster stay; at least 1.</param>
internal sealed record BackupPlan(string Directory, Func<DateTimeOffset, DateTimeOffset> After, int Keep)
{
    public const string ScheduleDefault = "0 */6 * * *";
    public const int KeepDefault = 28;

    /// <summary>A backup can take longer than the periods of a dense schedule.</summary>
    private static readonly TimeSpan OverdueAfterMin = TimeSpan.FromHours(1);

    private static readonly TimeSpan RetryAfterMin = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryAfterMax = TimeSpan.FromMinutes(30);

    /// <summary>The pause doubles with each failure, because each attempt costs the cluster work.</summary>
    public static TimeSpan RetryAfter(int failures) => TimeSpan.FromSeconds(
        Math.Min(RetryAfterMin.TotalSeconds * Math.Pow(2, failures - 1), RetryAfterMax.TotalSeconds));

    /// <summary>
    /// Whether no backup is due beside this one. A file of a later period does not count, because a clock that was
    /// once ahead would otherwise stop all backups.
    /// </summary>
    public bool Covers(BackupStamp backup, BackupStamp now) =>
        backup.Cluster == now.Cluster && After(backup.Time) == After(now.Time);

    /// <summary>The age at which a whole period has passed without a successor of this backup.</summary>
    public TimeSpan AgeMaxOf(DateTimeOffset began)
    {
        var next = After(began);
        var age = (next == DateTimeOffset.MaxValue ? next : After(next)) - began;
        return age > OverdueAfterMin ? age : OverdueAfterMin;
    }

    /// <summary>The files that a new, verified file replaces.</summary>
    public List<BackupName> Surplus(IEnumerable<BackupName> files, BackupName verified)
    {
        var (cluster, time) = verified.Stamp;
        var older = files.Where(file => file.Stamp.Cluster == cluster && file.Stamp.Time < time)
            .OrderByDescending(static file => file.Stamp.Time).ToList();
        // That file can have the only copy of the content that the cluster has lost.
        var lastWhole = verified.LacksContent ? older.Find(static file => !file.LacksContent) : null;
        return [.. older.Skip(Keep - 1).Where(file => file != lastWhole)];
    }
}
