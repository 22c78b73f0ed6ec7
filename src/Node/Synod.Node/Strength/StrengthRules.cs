using System.Globalization;
using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Node.Stores;

namespace Synod.Node.Strength;

/// <summary>Turns the reports of the members into weaknesses. Status, console and metrics only show them.</summary>
internal static class StrengthRules
{
    /// <summary>No remedy says whether another member may stop. Only the count of tolerated failures does.</summary>
    public const string Wait = "Wait. If it makes no progress, remove the other causes.";

    /// <summary>
    /// Ends each remedy that can stop a running member. The drain decides when the operator acts, which can be long
    /// after the check.
    /// </summary>
    public const string DrainFirst = " Before you stop a member, run synod member drain.";

    public const string CheckDisk =
        "Check the disk and the mount of this member. If the disk does not recover, replace it." + DrainFirst;

    /// <summary>Only this remedy names steps that can lose writes, because they are wrong beside a leader.</summary>
    private const string RemedyWithoutLeader =
        "It needs a leader first, so start the other members, and check the network to them. If a majority has new "
        + "disks, none comes: run synod recover on a member that has kept its data, or synod restore.";

    /// <summary>Learners and removed members do not count, because no quorum needs them.</summary>
    public static bool ShouldVote(MemberEntry member) => member.Role is MemberRole.Voter or MemberRole.Joining;

    /// <summary>The weaknesses of the members that should vote, and those of the whole cluster.</summary>
    /// <param name="members">The members of the cluster.</param>
    /// <param name="votersWanted">With discovery, the voters that the cluster should have; otherwise 0.</param>
    /// <param name="stores">The stores of the cluster, the keys first.</param>
    /// <param name="reportsOf">Returns the reports of a member; null if it is not connected.</param>
    /// <param name="delaysChanges">See <see cref="MemberBoard.DelaysChanges"/>.</param>
    public static List<Weakness> Weaknesses(
        IReadOnlyList<MemberEntry> members, int votersWanted, IReadOnlyList<string> stores,
        Func<MemberEntry, IReadOnlyList<CopyReport>?> reportsOf, string? delaysChanges = null)
    {
        var counted = members.Where(ShouldVote).ToList();
        var ifLost = votersWanted > 0 ? "start a new instance" : "run synod member replace";
        var found = counted.SelectMany(member => OfMember(member, stores, reportsOf(member), ifLost)).ToList();
        if (HasNoLeader(stores[0], counted.SelectMany(member => reportsOf(member) ?? [])))
        {
            found = found.ConvertAll(static each =>
                each.Cause is "incomplete" or "unavailable" ? each with { Remedy = RemedyWithoutLeader } : each);
        }
        if (counted.Count < votersWanted)
        {
            var problem = string.Create(CultureInfo.InvariantCulture, $"only {counted.Count} of {votersWanted} voters");
            found.Add(new Weakness(stores, "", "few_voters", problem, "Start another instance."));
        }
        if (delaysChanges is not null && stores.Contains(delaysChanges))
        {
            found.Add(new Weakness(
                [delaysChanges], "", "changing",
                "its keys are not yet written under the new voters, so no store can change its voters again",
                "Wait. If it does not end, start the present and the former voters, and remove the other causes."));
        }
        return found;
    }

    /// <summary>A learner counts for a store of whose content it has a share.</summary>
    public static IEnumerable<Weakness> OfShares(
        IReadOnlyList<MemberEntry> members, string store, ContentReport content,
        Func<MemberEntry, IReadOnlyList<CopyReport>?> reportsOf) =>
        from member in members
        where IsLearnerWithShare(member, content)
        let reports = reportsOf(member)?.Where(report => report.Store == store).ToList()
        where reports?.TrueForAll(static report => report.IsSound) != true
        from weakness in OfMember(member, [store], reports, "run synod member remove")
        select weakness;

    public static bool IsLearnerWithShare(MemberEntry member, ContentReport content) =>
        member.Role == MemberRole.Learner && content.Shares.Any(s => s.Number == member.Id.Number && s.Share > 0);

    public static Weakness OfDrained(MemberEntry member, IReadOnlyList<string> stores) => new(
        stores, member.ToString(), "drained", "the member is drained, so it can stop at any moment",
        "Restart it, or run synod member drain with --undo." + DrainFirst);

    private static bool HasNoLeader(string store, IEnumerable<CopyReport> reports)
    {
        var conditions = reports.Where(each => each.Store == store).Select(static each => each.Condition).ToList();
        return conditions.Contains(StoreCondition.Unavailable) && !conditions.Contains(StoreCondition.Ready);
    }

    private static IEnumerable<Weakness> OfMember(
        MemberEntry member, IReadOnlyList<string> stores, IReadOnlyList<CopyReport>? reports, string ifLost)
    {
        if (reports is null)
        {
            return
            [
                new Weakness(
                    stores, member.ToString(), SilenceRules.Down,
                    member.Incarnation == 0 ? "the new member has not started" : "the member does not answer",
                    $"Start or restart it, and check its log and the network. If it is lost, {ifLost}."),
            ];
        }
        if (ReferenceEquals(reports, CopyReport.OfWaitingCopy))
        {
            return
            [
                new Weakness(
                    stores, member.ToString(), "copied", "its data directory is a copy, so it waits for all voters",
                    "Start the other voters. If these are the files that it had last, you can instead delete the file "
                    + "birth in its data directory."),
            ];
        }
        if (!member.IsVoter && reports.All(report => report.Store != stores[0] || report.IsSound))
        {
            reports = [new CopyReport(stores[0], StoreCondition.Incomplete, "has no vote yet"), .. reports];
        }
        return from report in reports
               where !report.IsSound
               group report.Store by CauseOf(report) into same
               select new Weakness([.. same], member.ToString(), same.Key.Cause, same.Key.Problem, same.Key.Remedy);
    }

    /// <summary>A full disk comes first, because it also stops a store or its repair.</summary>
    private static (string Cause, string Problem, string Remedy) CauseOf(CopyReport report)
    {
        var chunks = string.Create(CultureInfo.InvariantCulture, $"lacks {report.MissingChunks} of its chunks");
        return report switch
        {
            { IsDiskFull: true } => (
                "disk_full",
                "the disk is too full for new data" + (report.Problem.Length > 0 ? $" ({report.Problem})" : "")
                    + (report.MissingChunks > 0 ? $"; {chunks}" : ""),
                "Free or add space on the disk of this member. It then catches up by itself."),
            { Condition: StoreCondition.Stopped } => (
                "stopped", ProblemOr("stopped"),
                "Remove the cause that its log shows. Restart this member unless the store then opens by itself."
                + DrainFirst),
            { Condition: StoreCondition.Absent } => (
                "absent", ProblemOr("does not run"),
                "Start this member with a program that has the store. Its log says why it does not run." + DrainFirst),
            { Stalled: StalledPart.Disk } => ("disk_stalled", ProblemOr("the disk hangs"), CheckDisk),
            { Stalled: StalledPart.Apply } => (
                "apply_stalled", ProblemOr("the apply thread is blocked"),
                "Check the disk and the load of this member, and the code of an application's state machine."),
            { MissingChunks: > 0 } => (
                "chunks_missing", chunks,
                "Start all members, and after a recovery add those that hold shares. If the next pass still lacks "
                + "them, replace or delete the objects in the log."),
            { Condition: StoreCondition.Unavailable } => (
                "unavailable", ProblemOr("cannot serve"),
                "Start any member that is down, and check the speed and the load of the lines to this one."),
            _ => ("incomplete", ProblemOr("lacks data or its vote"), Wait),
        };

        string ProblemOr(string general) => report.Problem.Length > 0 ? report.Problem : general;
    }
}
