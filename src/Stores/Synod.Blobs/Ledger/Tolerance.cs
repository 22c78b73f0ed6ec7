using Synod.Paxos;

namespace Synod.Blobs.Ledger;

/// <summary>Computes how many disks the content can lose. It counts only copies that the ledger proves.</summary>
internal static class Tolerance
{
    /// <summary>An upload stores a majority of the copies, so it leaves out at most this many.</summary>
    public static int SkippedCopiesMax(int copies) => Math.Max(0, copies - 1) / 2;

    /// <summary>Both counts are lower bounds, so the higher one is true.</summary>
    /// <param name="ledger">The ledger.</param>
    /// <param name="isPresent">Whether a member answers, and its running process has registered.</param>
    public static int Of(CopyLedger ledger, Func<NodeId, bool> isPresent)
    {
        var copies = Math.Max(CopiesOnOwners(ledger, isPresent), CopiesOnKeepers(ledger, isPresent));
        Check.That(copies <= ledger.Copies);
        return Math.Max(0, copies - 1);
    }

    /// <summary>Counts the owners that have checked their shares. During a move, that can be none.</summary>
    private static int CopiesOnOwners(CopyLedger ledger, Func<NodeId, bool> isPresent)
    {
        var failed = ledger.Holders.Where(holder => !ledger.Complete.Contains(holder) || !isPresent(holder))
            .Union(ledger.Skips.Where(static skip => skip.IsMajor).Select(static skip => skip.Owner));
        var skipped = ledger.HasUnknownSkips ? ledger.Holders : ledger.Skips.Select(static skip => skip.Owner);
        return Remaining(ledger.Copies, [.. failed], skipped);
    }

    /// <summary>Counts what existed before the move, less all that can be lost. A move takes no copy away.</summary>
    private static int CopiesOnKeepers(CopyLedger ledger, Func<NodeId, bool> isPresent)
    {
        var failed = ledger.Keepers.Where(keeper => ledger.Doubted.Contains(keeper) || !isPresent(keeper));
        var skipped = ledger.SkippedEarlier.Concat(ledger.Skips.Select(static skip => skip.Owner));
        return Remaining(ledger.Assured, [.. failed], skipped);
    }

    /// <summary>A member that is both skipped and failed costs a chunk only one copy.</summary>
    private static int Remaining(int copies, List<NodeId> failed, IEnumerable<NodeId> skipped) =>
        copies - failed.Count - Math.Min(SkippedCopiesMax(copies), skipped.Except(failed).Count());
}
