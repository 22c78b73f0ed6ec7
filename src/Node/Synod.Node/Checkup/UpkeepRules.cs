namespace Synod.Node.Checkup;

/// <summary>The findings about backups and neglected settings.</summary>
internal static class UpkeepRules
{
    private const string BackupRemedy =
        "Start the voters with --backup-dir, or run synod backup regularly. An application sets BackupDirectory.";

    public static IEnumerable<Finding> OfBackup(BackupAge? backup) => backup switch
    {
        { Began: null } => [new("no_backup", "", "no backup of this cluster is known", BackupRemedy)],
        { IsOverdue: true } => [new("backup_old", "", $"the newest backup is {backup.Age} old", BackupRemedy)],
        _ => [],
    };

    public static IEnumerable<Finding> OfFailedBackups(IEnumerable<CheckedMember> members) =>
        from member in members
        let problem = member.Facts?.Upkeep.BackupProblem ?? ""
        where problem.Length > 0
        select new Finding(
            "backup_failed", member.Name, $"its scheduled backup has failed: {problem.TrimEnd('.')}",
            "Remove that cause. The member tries again by itself.");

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
}
