using Synod.Node.Strength;

namespace Synod.Node.Checkup;

/// <summary>The findings of one member. <c>synod check</c> compares such views (decision 0145).</summary>
/// <param name="Member">The member that has answered; empty if its release does not say.</param>
/// <param name="Findings">What it has found.</param>
/// <param name="Endpoints">The client addresses of the other members.</param>
internal sealed record CheckView(string Member, IReadOnlyList<Finding> Findings, IReadOnlyList<string> Endpoints)
{
    /// <summary>The findings of the member that hears most of its cluster.</summary>
    /// <param name="views">At least one view. Of equal ones, the first counts.</param>
    public static List<Finding> Merge(IReadOnlyList<CheckView> views)
    {
        var best = views.MinBy(static view => (view.Count(SilenceRules.CutOff), view.Count(SilenceRules.Down)))!;
        return
        [
            .. from finding in best.Findings
               let runs = finding.Check == SilenceRules.Down && views.Any(view => view.Member == finding.Member)
               select runs
                   ? new Finding(
                       SilenceRules.CutOff, finding.Member, "it runs, but the majority does not hear it",
                       SilenceRules.CheckLink)
                   : finding,
        ];
    }

    /// <summary>Whether a member is silent, so that another one can know better.</summary>
    public bool MissesMembers() => Count(SilenceRules.CutOff) + Count(SilenceRules.Down) > 0;

    private int Count(string check) => Findings.Count(finding => finding.Check == check);
}
