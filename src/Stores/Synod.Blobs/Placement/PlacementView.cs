using Synod.Blobs.Ledger;
using Synod.Paxos;

namespace Synod.Blobs.Placement;

/// <summary>What a node has heard from a member.</summary>
/// <param name="Listed">The member.</param>
/// <param name="Report">Its last report; null if it is silent.</param>
/// <param name="Silence">For how long it has been silent while the cluster had a leader.</param>
internal sealed record HeardMember(ListedMember Listed, HolderReport? Report, TimeSpan Silence = default)
{
    public NodeId Id => Listed.Id;
}

/// <summary>Why a cluster does not take the setting that a member wants.</summary>
internal enum SettingObstacle
{
    None,
    Disagreement,
    SilentMember,

    /// <summary>The content does not fit on every voter.</summary>
    TooLarge,
}

/// <summary>
/// What one node knows about the placement of chunks. All decisions on it are pure functions of this.
/// </summary>
/// <param name="Roll">The list of members.</param>
/// <param name="Members">Its members.</param>
/// <param name="Layout">The newest layout that the node has read, or null.</param>
/// <param name="ReplaceAfter">See <see cref="PlacementOptions.ReplaceAfter"/>.</param>
internal sealed record PlacementView(
    MemberRoll Roll, IReadOnlyList<HeardMember> Members, Layout? Layout, TimeSpan ReplaceAfter)
{
    /// <summary>
    /// Other programs change the free space all the time. A weight follows only a change by this part.
    /// </summary>
    private const int WeightSteps = 8;

    /// <summary>A removed member that restarts or loses its link is not taken for dead at once.</summary>
    private static readonly TimeSpan ReleaseSilentAfter = TimeSpan.FromSeconds(10);

    /// <summary>Null until this node's process has registered.</summary>
    public LeasedLedger? Ledger { get; init; }

    /// <summary>The setting that the cluster should take now; null if it stays.</summary>
    public ContentCopies? WantedCopies => Obstacle == SettingObstacle.None && Wishes is [var wish] && Differs(wish)
        ? wish
        : null;

    /// <summary>A silent member may want the opposite.</summary>
    public SettingObstacle Obstacle => !Wishes.Exists(Differs) ? SettingObstacle.None
        : Wishes.Count > 1 ? SettingObstacle.Disagreement
        : Staying.Any(static member => member.Report?.Space is null) ? SettingObstacle.SilentMember
        : Wishes[0] == ContentCopies.All && Staying.Any(
            member => member.Listed.IsVoter && member.Report!.Space!.Value.CapacityBytes < ContentBytes)
            ? SettingObstacle.TooLarge
            : SettingObstacle.None;

    /// <summary>Roughly the bytes of one copy of all chunks.</summary>
    public long ContentBytes => (long)(Members.Sum(static member => member.Report?.Space?.UsedBytes ?? 0.0)
        / Math.Max(1, Layout?.Copies ?? Members.Count(static member => member.Listed.IsVoter)));

    /// <summary>The removed members that may leave the list.</summary>
    public IReadOnlyList<NodeId> Released => !IsCurrent ? [] :
        [.. Members.Where(member => member.Listed.IsLeaving && IsNeedless(member)).Select(static member => member.Id)];

    public bool HasAllReports => Members.Count > 0 && Members.All(static member => member.Report is not null);

    /// <summary>Uploads and handovers can follow any layout that a member has read.</summary>
    public bool HasNewestLayout => !Members.Any(member => member.Report?.Layout > (Layout?.Number ?? 0));

    private IEnumerable<HeardMember> Staying => Members.Where(static member => !member.Listed.IsLeaving);

    private List<ContentCopies> Wishes =>
        [.. Staying.Select(static member => member.Report?.Wish ?? default).Except([ContentCopies.Unset])];

    /// <summary>Whether the layout has the setting and the holders that it should have.</summary>
    private bool IsCurrent => Layout is not null && Layout.Table is null == (Roll.Copies == ContentCopies.All)
        && Layout.Holders.SequenceEqual(WantedHolders());

    public HolderReport? ReportOf(NodeId member) => Members.FirstOrDefault(each => each.Id == member)?.Report;

    /// <summary>
    /// So many further members can lose their disks, at least. It needs the present time, because a view can outlast
    /// its lease while the actor is delayed.
    /// </summary>
    /// <param name="now">The present time.</param>
    /// <param name="works">Whether the disk of a member works; null if its report is enough.</param>
    public int FailuresToleratedAt(Instant now, Func<NodeId, bool>? works = null)
    {
        if (Ledger is not { } leased || !leased.HoldsAt(now) || !HasNewestLayout)
        {
            return 0;
        }

        // A full journal can keep a layout out of the ledger. Handovers follow it anyway, because they free the disks.
        return Tolerance.Of(
            Layout?.AdoptedBy(leased.Ledger) ?? leased.Ledger,
            member => ReportOf(member) is { IsRegistered: true } && works?.Invoke(member) != false);
    }

    /// <summary>The layout that the leader should write; null if the present one stays.</summary>
    public Layout? NextLayout()
    {
        if (Roll.Copies == ContentCopies.Unset || IsCurrent
            || (Layout?.Roll.Origin == Roll.Origin && Layout.Roll.Number > Roll.Number))
        {
            return null;
        }
        var holders = WantedHolders();
        if (holders.Count == 0)
        {
            return null;
        }
        var table = Roll.Copies == ContentCopies.All ? null : TableBalance.Run(
            Layout is null ? TableBalance.Equal(holders.Select(static holder => holder.Id)) : Layout.Table, holders);
        return new Layout((Layout?.Number ?? 0) + 1, holders, table) { Roll = (Roll.Origin, Roll.Number) };
    }

    private bool Differs(ContentCopies wish) =>
        wish != (Roll.Copies == ContentCopies.Unset ? ContentCopies.All : Roll.Copies);

    /// <summary>
    /// The disk of a silent member can have a last copy until each holder has fetched its share. A drained member has
    /// none. It waits only so that its departure does not lower the status, which a restart of a holder does anyway.
    /// </summary>
    private bool IsNeedless(HeardMember removed) => removed.Report is { } report
        ? report.Progress.IsDrained && Layout!.Holders.All(holder => IsDone(holder) || HasRestarted(holder))
        : removed.Silence >= ReleaseSilentAfter && Layout!.Holders.All(IsDone);

    private bool HasRestarted(Holder holder) => Ledger?.Ledger.Doubted.Contains(holder.Id) == true;

    /// <summary>
    /// The last pass of the holder's process decides. Until there is one, that of an earlier process counts. Otherwise
    /// frequent restarts would keep a removed member in the list.
    /// </summary>
    private bool IsDone(Holder holder) =>
        ReportOf(holder.Id)?.Progress is { } progress && progress.PassedUnder == Layout!.Number
            ? progress.LacksOnlyLostChunks
            : Ledger?.Ledger.WasCompleteUnder(Layout!.Number, holder.Id) == true;

    /// <summary>The ledger would take a registration after the first share for a restart.</summary>
    private bool CanTakeShare(HolderReport? report) => report is { Space: not null }
        && (Layout is null || (report.Layout >= Layout.Number && report.IsRegistered));

    /// <summary>
    /// The members that run or may return soon. Silent ones make up three, because the number of holders decides how
    /// many copies a move must leave.
    /// </summary>
    private List<Holder> WantedHolders()
    {
        var members = Staying.Where(member => Roll.Copies != ContentCopies.All || member.Listed.IsVoter)
            .ToLookup(member => Layout?.Find(member.Id) is null
                ? CanTakeShare(member.Report)
                : member.Silence < ReplaceAfter);
        var silent = members[false].OrderBy(member => Layout?.Find(member.Id) is null)
            .Take(ChunkTable.CopiesMax - members[true].Count());
        return [.. members[true].Concat(silent).OrderBy(static member => member.Id).Select(HolderOf)];
    }

    private Holder HolderOf(HeardMember member)
    {
        var before = Layout?.Find(member.Id) ?? new Holder(member.Id, 1);
        if (member.Report is not { Space: { } space } report)
        {
            return before;
        }
        var weight = Math.Max(1, space.CapacityBytes);
        var isNear = Math.Abs(weight - before.Weight) <= before.Weight / WeightSteps;
        return new Holder(member.Id, isNear ? before.Weight : weight, report.Zone);
    }
}
