using System.Diagnostics.Metrics;
using Synod.Blobs;
using Synod.Blobs.Placement;
using Synod.Engine;
using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Node.Strength;
using Synod.Paxos;

namespace Synod.Node.Stores.Blobs;

/// <summary>Connects the placement of chunks with the members of group 0, and describes it for operators.</summary>
/// <param name="log">The node of group 0.</param>
/// <param name="now">Reads the clock of the actors.</param>
internal sealed class PlacementHost(StateMachineNode log, Func<Instant> now)
{
    private volatile Tuple<MemberList, MemberRoll>? _roll;
    private PlacementView? _published;

    public PlacementEnvironment EnvironmentWith(Func<ChunkSpace?> space) => new(Roll, () => log.Status.Leader, space);

    /// <summary>Tells group 0 what has changed. Call it after each turn of the object store.</summary>
    public void Publish(PlacementView? view)
    {
        if (!ReferenceEquals(view, _published))
        {
            _published = view;
            log.Membership.Content = view is null
                ? null
                : new ContentPlacement(view.Roll.Number, (byte?)view.WantedCopies, view.Released);
        }
    }

    public ContentReport? Describe(PlacementView? view) => view is null ? null : new(
        view.Roll.Copies == ContentCopies.Three ? "3" : "all", FailuresTolerated(view),
        view.Obstacle switch
        {
            SettingObstacle.Disagreement => "the members disagree on --s3-copies, so the setting stays",
            SettingObstacle.SilentMember => "--s3-copies takes effect when all members run",
            SettingObstacle.TooLarge =>
                "--s3-copies all does not take effect, because the content exceeds a voter's disk",
            _ => "",
        },
        [.. view.Members.Select(member => Describe(view, member))]);

    public void Measure(Meter meter, BlobNode node, Action refreshProofs)
    {
        meter.CreateObservableCounter(
            "synod.blobs.chunks.given", () => node.Counters.Given,
            description: "Chunks deleted here after their owners had confirmed them.");
        Gauge("used.bytes", "The bytes of chunks on this member.", static (_, own) => own.Space?.UsedBytes);
        Gauge(
            "free.bytes", "The bytes of chunks that this member can still take.",
            static (_, own) => own.Space is { } space ? Math.Max(0, space.FreeBytes) : null);
        Gauge(
            "chunks.moving", "Chunks that this member has yet to fetch or to hand over.",
            static (_, own) => own.Progress.ToFetch - own.Progress.Fetched + own.Progress.Surplus);
        Gauge(
            "failures.tolerated", "The further members that can lose their disks without a loss of content.",
            (view, _) =>
            {
                refreshProofs();
                return FailuresTolerated(view);
            });

        void Gauge(string name, string description, Func<PlacementView, HolderReport, long?> read) =>
            meter.CreateObservableGauge<long>(
                $"synod.blobs.{name}",
                () => node.Placement.View is { } view && view.ReportOf(node.Environment.Self) is { } own
                    && read(view, own) is { } value
                    ? [new Measurement<long>(value)]
                    : Array.Empty<Measurement<long>>(),
                description: description);
    }

    private static (string State, string Text) StateOf(Layout? layout, HeardMember member) => member.Report switch
    {
        null => ("silent", $"silent for {(long)member.Silence.TotalSeconds} s"),
        { Progress: var own } when member.Listed.IsLeaving =>
            own.IsDrained ? ("drained", "drained")
                : ("draining", own.Surplus == 0 ? "draining" : $"draining, {own.Surplus} chunks left"),
        _ when layout is null => ("waiting", "waiting"),
        { Progress: { ToFetch: > 0 } own } => ("copying", $"copying, {own.Fetched} of {own.ToFetch} chunks"),
        { Progress: { Lacking: > 0 } own } => ("lacking", $"lacks {own.Lacking} chunks"),
        { Progress: var own } when own.PassedUnder != layout.Number => ("checking", "checking"),
        { Progress: { Surplus: > 0 } own } => ("giving", $"giving {own.Surplus} chunks away"),
        { IsFull: true } => ("full", "full"),
        _ => ("complete", "complete"),
    };

    private int? FailuresTolerated(PlacementView view) =>
        view.Layout is null ? null : view.FailuresToleratedAt(now(), HasProof);

    /// <summary>A member goes on reporting while its disk hangs.</summary>
    private bool HasProof(NodeId member) => log.Membership.Proofs?.Last is { } verdict && verdict.HoldsAt(now())
        && verdict.HasShare(member, StoreName.Objects);

    private ShareReport Describe(PlacementView view, HeardMember member)
    {
        var (report, (state, text)) = (member.Report, StateOf(view.Layout, member));
        return new ShareReport(
            member.Id.Number, log.Membership.List?.Find(member.Id)?.ToString() ?? "",
            report?.Zone ?? view.Layout?.Find(member.Id)?.Zone ?? "", view.Layout?.ShareOf(member.Id) ?? 0, state)
        {
            UsedBytes = report?.Space?.UsedBytes,
            FreeBytes = report?.Space is { } space ? Math.Max(0, space.FreeBytes) : null,
            ToFetch = report?.Progress.ToFetch ?? 0,
            Fetched = report?.Progress.Fetched ?? 0,
            ToGive = report?.Progress.Surplus ?? 0,
            Text = text,
        };
    }

    private MemberRoll? Roll()
    {
        var (list, known) = (log.Membership.List, _roll);
        if (list is not null && !ReferenceEquals(list, known?.Item1))
        {
            _roll = known = new(list, new MemberRoll(list.Origin, list.Number, (ContentCopies)list.ContentCopies,
            [
                .. list.Members.Where(static member => member.Incarnation != 0).Select(
                    static member => new ListedMember(member.Id, member.IsVoter, member.Role == MemberRole.Leaving)),
            ]));
        }
        return known?.Item2;
    }
}
