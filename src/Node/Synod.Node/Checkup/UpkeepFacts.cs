using Synod.Node.Backup;

namespace Synod.Node.Checkup;

/// <summary>What a member says about backups and neglected settings.</summary>
internal sealed record UpkeepFacts
{
    public static UpkeepFacts None { get; } = new();

    /// <summary>The newest good backup of the cluster that it knows of, or null.</summary>
    public BackupStamp? LastBackup { get; init; }

    /// <summary>The age at which that backup is overdue by its schedule; zero without a schedule.</summary>
    public TimeSpan BackupAgeMax { get; init; }

    /// <summary>
    /// When a backup may last have been saved without a confirmation, or null. Clients such as curl and etcdctl send
    /// none.
    /// </summary>
    public BackupStamp? UnconfirmedBackup { get; init; }

    /// <summary>Why its last scheduled backup is not good; otherwise empty.</summary>
    public string BackupProblem { get; init; } = "";

    /// <summary>The private key of a trusted authority, if the member can read it; otherwise empty.</summary>
    public string AuthorityKeyFile { get; init; } = "";

    /// <summary>Names the first keys whose values it lacks, and counts the others; empty if there are none.</summary>
    public string LostKeys { get; init; } = "";
}
