using Synod.Blobs.Ledger;

namespace Synod.Blobs.Placement;

/// <summary>
/// The status beside a member of 0.3.0, which keeps no ledger. Both releases then assume that uploads have left out as
/// many copies as they may. The release 0.5.0 deletes this class.
/// </summary>
internal static class Predecessor
{
    /// <summary>Null if a silent member leaves that open.</summary>
    public static bool? IsAmong(PlacementView? view) => view is null ? null
        : view.Members.Any(static member => member.Report is { Ledger: null }) ? true
        : view.Members.Count > 0 && view.Members.All(static member => member.Report is not null) ? false
        : null;

    /// <summary>Counts only the holders that report their whole share of the present layout.</summary>
    public static int FailuresTolerated(PlacementView view)
    {
        if (view.Layout is not { } layout || layout.Number < view.Ledger?.Ledger.Layout)
        {
            return 0;
        }
        var failed = layout.Holders.Count(holder => view.ReportOf(holder.Id)?.Progress.IsCompleteUnder(layout) != true);
        return Math.Max(0, layout.Copies - 1 - Tolerance.SkippedCopiesMax(layout.Copies) - failed);
    }
}
