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

    /// <summary>The setting that the cluster should take now; null if it stays.</summary>
    public ContentCopies? WantedCopies => Obstacle == SettingObstacle.None && Wishes is [var wish] && Differs(wish)
        ? wish
        : null;

    /// <summary>A silent member may want the opposite, or be a release that cannot place chunks.</summary>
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

    /// <summary>
    /// The removed members that may leave the list. All holders have their shares, so no committed chunk needs them. A
    /// member that runs also stays for the chunks of running uploads.
    /// </summary>
    public IReadOnlyList<NodeId> Released => !IsCurrent || !Layout!.Holders.All(IsDone) ? [] :
    [
        .. Members.Where(static member => member.Listed.IsLeaving
                && (member.Report?.Progress.IsDrained ?? member.Silence >= ReleaseSilentAfter))
            .Select(static member => member.Id),
    ];

    /// <summary>
    /// So many further members can lose their disks, at least. A move takes no copy away, so only failures count.
    /// </summary>
    public int FailuresTolerated => Layout is null ? 0
        : Math.Max(0, Layout.Copies - 1 - Math.Max(CopiesMissed, CopiesLate)
            - (IsComplete ? 0 : Layout.CopiesLacked + Layout.Holders.Count(HasFailed)));

    /// <summary>The copies that uploads can have left out. Each has stored a majority.</summary>
    private int CopiesMissed => Layout is null ? 0 : Math.Min((Layout.Copies - 1) / 2, Layout.Holders.Count(HasMissed));

    private int CopiesLate =>
        Members.Any(static member => member.Report is { HasLateCopies: true }) ? (Layout!.Copies - 1) / 2 : 0;

    private IEnumerable<HeardMember> Staying => Members.Where(static member => !member.Listed.IsLeaving);

    private List<ContentCopies> Wishes =>
        [.. Staying.Select(static member => member.Report?.Wish ?? default).Except([ContentCopies.Unset])];

    private bool IsComplete => Layout?.Holders.All(h => ProgressOf(h)?.IsCompleteUnder(Layout) == true) == true;

    /// <summary>Whether the layout has the setting and the holders that it should have.</summary>
    private bool IsCurrent => Layout is not null && Layout.Table is null == (Roll.Copies == ContentCopies.All)
        && Layout.Holders.SequenceEqual(WantedHolders());

    public HolderReport? ReportOf(NodeId member) => Members.FirstOrDefault(each => each.Id == member)?.Report;

    /// <summary>The layout that the leader should write; null if the present one stays.</summary>
    public Layout? NextLayout()
    {
        if (Roll.Copies == ContentCopies.Unset
            || (Layout?.Roll.Origin == Roll.Origin && Layout.Roll.Number > Roll.Number))
        {
            return null;
        }
        if (IsCurrent)
        {
            return IsComplete && Layout!.CopiesLacked > 0
                ? Layout with { Number = Layout.Number + 1, CopiesLacked = 0 }
                : null;
        }
        var holders = WantedHolders();
        if (holders.Count == 0)
        {
            return null;
        }
        var table = Roll.Copies == ContentCopies.All ? null : TableBalance.Run(
            Layout is null ? TableBalance.Equal(holders.Select(static holder => holder.Id)) : Layout.Table, holders);
        var next = new Layout((Layout?.Number ?? 0) + 1, holders, table) { Roll = (Roll.Origin, Roll.Number) };
        var added = Math.Max(0, next.Copies - (Layout?.Copies ?? Members.Count(static m => m.Listed.IsVoter)));
        var carried = CopiesMissed + (IsComplete ? 0 : Layout?.CopiesLacked ?? 0);
        var lost = Layout?.Holders.Count(holder => next.Find(holder.Id) is null || HasFailed(holder)) ?? 0;
        return next with { CopiesLacked = Math.Min(next.Copies, added + carried + lost) };
    }

    private bool Differs(ContentCopies wish) =>
        wish != (Roll.Copies == ContentCopies.Unset ? ContentCopies.All : Roll.Copies);

    private ShareProgress? ProgressOf(Holder holder) => ReportOf(holder.Id)?.Progress;

    private bool IsDone(Holder holder) => ProgressOf(holder)?.IsDoneUnder(Layout!) == true;

    private bool HasMissed(Holder holder) => ProgressOf(holder) is { IsIntact: true } progress
        && (progress.HasMissed || Members.Any(member => member.Report?.MissedOwners.Contains(holder.Id) == true));

    private bool HasFailed(Holder holder) => ProgressOf(holder) is not { IsIntact: true };

    /// <summary>
    /// The members that run or may return soon. Silent ones make up three, because the number of holders decides how
    /// many copies a move must leave.
    /// </summary>
    private List<Holder> WantedHolders()
    {
        var members = Staying.Where(member => Roll.Copies != ContentCopies.All || member.Listed.IsVoter)
            .ToLookup(member => Layout?.Find(member.Id) is null
                ? member.Report is { Space: not null } report && report.Layout >= (Layout?.Number ?? 0)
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
