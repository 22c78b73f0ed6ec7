namespace Synod.Node.Backup;

/// <summary>The name of a scheduled backup. A file gets it only after it is verified.</summary>
/// <param name="Stamp">Its cluster and its beginning.</param>
/// <param name="LacksContent">Whether no member had the content of some S3 objects.</param>
internal sealed record BackupName(BackupStamp Stamp, bool LacksContent = false)
{
    private const string WholeEnding = "backup";
    private const string LackingEnding = "incomplete.backup";

    /// <summary>Returns null for every other file, such as one that an operator has renamed.</summary>
    public static BackupName? Parse(string name) =>
        name.Split('.', 2) is [var start, (WholeEnding or LackingEnding) and var ending]
        && BackupStamp.Parse(start) is { } stamp
            ? new BackupName(stamp, ending == LackingEnding)
            : null;

    public override string ToString() => $"{Stamp}.{(LacksContent ? LackingEnding : WholeEnding)}";
}
