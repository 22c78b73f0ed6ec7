using Synod.Node.Strength;

namespace Synod.Node.Checkup;

/// <summary>The findings about backups and neglected settings.</summary>
internal static class UpkeepRules
{
    private const string BackupRemedy =
        "Start the voters with --backup-dir, or run synod backup regularly. An application sets BackupDirectory."
        + StrengthRules.DrainFirst;

    public static IEnumerable<Finding> OfBackup(ClusterFacts cluster) => cluster.Backup switch
    {
        _ when MayHaveScript(cluster) => [],
        { Began: null } => [new("no_backup", "", "no backup of this cluster is known", BackupRemedy)],
        { IsOverdue: true } backup => [new("backup_old", "", $"the newest backup is {backup.Age} old", BackupRemedy)],
        _ => [],
    };

    public static IEnumerable<Finding> OfFailedBackups(IEnumerable<CheckedMember> members) =>
        from member in members
        let problem = member.Facts?.Upkeep.BackupProblem ?? ""
        where problem.Length > 0
        select new Finding(
            "backup_failed", member.Name, $"its scheduled backup has failed: {problem.TrimEnd('.')}",
            "Remove that cause. The member tries again by itself.");

    /// <summary>Backups go on, but the history is shorter than the operator expects.</summary>
    public static Finding? OfRoom(string member, LimitUse files) => files.Used <= files.Max ? null : new(
        "backup_room", member,
        FormattableString.Invariant($"its folder has room for only {files.Max} of the {files.Used} backups to keep"),
        "Free or add space, give --backup-dir another disk, or lower --backup-keep." + StrengthRules.DrainFirst);

    public static IEnumerable<Finding> OfSettings(string member, UpkeepFacts facts)
    {
        if (facts.AuthorityKeyFile.Length > 0)
        {
            yield return new(
                "authority_key", member,
                $"it can read {facts.AuthorityKeyFile}, which can issue a certificate for any user or member",
                "Move that file to a machine that is no member.");
        }
    }

    /// <summary>The check must not fail for a cluster whose script takes backups, but cannot confirm them.</summary>
    private static bool MayHaveScript(ClusterFacts cluster)
    {
        var members = cluster.Members.Select(static member => member.Facts?.Upkeep ?? UpkeepFacts.None).ToList();
        return members.TrueForAll(static member => member.BackupAgeMax == TimeSpan.Zero)
            && members.Exists(member => cluster.Now - member.UnconfirmedBackup?.Time <= BackupAge.UnscheduledMax);
    }
}
