using Synod.Storage.Format;

namespace Synod.Storage.Recovery;

/// <summary>The last readable record compared with the highest mark in any file.</summary>
internal enum MarkDistance
{
    /// <summary>Some synced records are not readable.</summary>
    Short,

    /// <summary>The last readable record is the last one that is known to be synced.</summary>
    Exact,

    /// <summary>There are readable records above the mark, which may not have been synced.</summary>
    Beyond,
}

/// <summary>The facts about a journal that determine the decision of recovery.</summary>
/// <param name="MustExist">The data directory had a journal before.</param>
/// <param name="Mark">The condition of the mark file.</param>
/// <param name="AnyOpening">At least one segment has a readable opening.</param>
/// <param name="Continuous">No segment is missing from the oldest needed record on.</param>
/// <param name="Distance">The last readable record compared with the mark.</param>
/// <param name="TailIsBlank">
/// There are only zeros after the last readable record, in its segment and in all later files.
/// </param>
internal readonly record struct RecoveryFacts(
    bool MustExist, MarkCopies Mark, bool AnyOpening, bool Continuous, MarkDistance Distance, bool TailIsBlank);

/// <summary>The decision of recovery.</summary>
internal enum RecoveryDecision
{
    /// <summary>The directory never had a journal: create one.</summary>
    Begin,

    /// <summary>All records are synced and undamaged: continue after the last one.</summary>
    Resume,

    /// <summary>Discard an interrupted write, and copy all records above the mark into a new segment.</summary>
    Rewrite,

    /// <summary>The journal is missing.</summary>
    RefuseLost,

    /// <summary>The mark is missing, so that damage cannot be distinguished from an interrupted write.</summary>
    RefuseMark,

    /// <summary>A needed segment is missing or damaged.</summary>
    RefuseGap,

    /// <summary>Records that were synced are damaged.</summary>
    RefuseRot,
}

/// <summary>
/// The decision table of recovery, as a pure function. An interrupted write and damage to a synced record look alike on
/// disk. To discard a synced record would break a promise, so only the mark decides (Alagappan et al., Protocol-Aware
/// Recovery, FAST'18, §2).
/// </summary>
internal static class RecoveryTable
{
    /// <summary>Decides. The order of the rows matters: each one relies on the previous ones.</summary>
    public static RecoveryDecision Decide(in RecoveryFacts facts) => facts switch
    {
        { Mark: MarkCopies.Damaged } => RecoveryDecision.RefuseMark,
        { AnyOpening: false, MustExist: true } => RecoveryDecision.RefuseLost,
        { AnyOpening: false, Mark: MarkCopies.Intact } => RecoveryDecision.RefuseLost,
        { AnyOpening: false, Distance: MarkDistance.Short } => RecoveryDecision.RefuseLost,
        { AnyOpening: false } => RecoveryDecision.Begin,
        { Mark: MarkCopies.Absent } => RecoveryDecision.RefuseMark, // It is created before the first segment.
        { Continuous: false } => RecoveryDecision.RefuseGap,
        { Distance: MarkDistance.Short } => RecoveryDecision.RefuseRot,
        { Distance: MarkDistance.Exact, TailIsBlank: true } => RecoveryDecision.Resume,
        _ => RecoveryDecision.Rewrite,
    };
}
