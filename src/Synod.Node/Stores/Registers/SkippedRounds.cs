namespace Synod.Node.Stores.Registers;

/// <summary>
/// Lets the versions and fencing tokens of registers jump together with the revisions of the keys. A restore compacts
/// the keys at their new revision, so that revision also covers a snapshot without registers.
/// </summary>
internal static class SkippedRounds
{
    /// <summary>Registers use several rounds for a change, and 65,536 for a restart.</summary>
    private const long PerRevision = 100;

    /// <summary>A new member refuses rounds above 2^48 as implausible.</summary>
    private const long RoundsMax = 1L << 44;

    public const long RevisionsMax = RoundsMax / PerRevision;

    public static ulong For(long revisions) => (ulong)(Math.Clamp(revisions, 0, RevisionsMax) * PerRevision);
}
