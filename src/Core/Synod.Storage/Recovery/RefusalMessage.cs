using System.Globalization;

namespace Synod.Storage.Recovery;

/// <summary>The messages to the operator when recovery refuses a journal.</summary>
internal static class RefusalMessage
{
    private const string Remedy =
        " The lost records may contain promises to other members, so this node must not vote with these files. Do not"
        + " restore a backup of the directory: the cluster could then lose acknowledged writes.";

    internal static JournalRefusedException Of(RecoveryDecision decision, JournalWalk walk) => new(
        decision,
        decision switch
        {
            RecoveryDecision.RefuseLost =>
                "The journal is missing, or the start of its first segment is damaged, although this data directory had"
                + " a journal." + Remedy,
            RecoveryDecision.RefuseMark =>
                "The journal's mark file is missing or both of its copies are damaged. Without it, damaged records"
                + " cannot be distinguished from an interrupted write." + Remedy,
            RecoveryDecision.RefuseGap => Lost("A segment of the journal is missing or damaged", walk) + Remedy,
            _ => Lost("Synced records of the journal are damaged", walk) + Remedy,
        });

    internal static JournalRefusedException OtherFormat() => new(
        null,
        "The journal has a format that this version of Synod does not know. Start the version that wrote it.");

    internal static JournalRefusedException Failed(string what, string error) => new(
        null,
        $"Recovery of the journal failed: {what}: {error}. The node has not served any request. Correct the cause and"
        + " start it again.");

    private static string Lost(string what, JournalWalk walk) => string.Create(
        CultureInfo.InvariantCulture,
        $"{what}: {walk.Place}, but all records up to {walk.SyncedUpTo} were synced. "
        + $"Records {walk.LastNumber + 1} to {Math.Max(walk.SyncedUpTo, walk.LastNumber + 1)} may contain promises, "
        + $"ballot marks and accepted values.");
}
