using Synod.Node.Backup;

namespace Synod.Node.Stores.Registers;

/// <summary>
/// Lets the versions and fencing tokens of registers jump together with the revisions of the keys. A restore compacts
/// the keys at their new revision, so that revision also covers a snapshot without registers.
/// </summary>
internal static class SkippedRounds
{
    /// <summary>Registers use several rounds for a change, and 65,536 for a restart.</summary>
    private const long PerRevision = 100;

    /// <summary>The most that a bump skips. A higher compacted revision is an epoch.</summary>
    private const long RoundsMax = 1L << 44;

    public const long RevisionsMax = RoundsMax / PerRevision;

    public static ulong For(long revisions) => (ulong)(Math.Clamp(revisions, 0, RevisionsMax) * PerRevision);

    /// <summary>The rounds to skip after the last one: those of a bump, or up to an epoch.</summary>
    public static ulong For(long? bump, Epoch epoch, ulong last) =>
        bump is null && (ulong)epoch.Floor >= last ? (ulong)epoch.Floor - last : For(bump ?? Epoch.SkippedWithoutClock);

    /// <summary>The lowest round beside keys that are compacted at a revision, which can be an epoch.</summary>
    public static ulong After(long compacted) =>
        compacted is > RoundsMax and <= Epoch.FloorMax ? (ulong)compacted : For(compacted);
}
