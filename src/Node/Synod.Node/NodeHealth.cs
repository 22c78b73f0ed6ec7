using System.Diagnostics.Metrics;
using System.Globalization;
using Synod.Engine;
using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Hosting;
using Synod.KeyValue.Alarms;
using Synod.Node.Stores;
using Synod.Node.Strength;
using Synod.Paxos;
using Synod.Storage.Disks;

namespace Synod.Node;

/// <summary>
/// Collects the status of all stores of a node, so that <see cref="NodeState"/> and <see cref="StrengthRules"/> can
/// decide.
/// </summary>
internal sealed class NodeHealth
{
    /// <summary>More free inodes are never the reason for a full disk.</summary>
    private const ulong FewInodes = 1024;

    private static readonly TimeSpan SettleMax = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan SettlePoll = TimeSpan.FromMilliseconds(2);

    private readonly StoreContext _context;
    private readonly HostedStores _stores;
    private readonly StateMachineNode _keys;

    public NodeHealth(StoreContext context, HostedStores stores) =>
        (_context, _stores, _keys) = (context, stores, context.Keys.Node);

    /// <summary>The present state. Any thread may read it.</summary>
    public NodeState State
    {
        get
        {
            var state = NodeState.Of(
                _keys.Status.Self, _keys.Membership, [.. _stores.Statuses],
                _context.Fault.Reason is { IsCompleted: true } fault ? fault.Result : null);
            // Two voters without a link are no majority together, so one of them does not count.
            var connected = Math.Max(0, state.FailuresTolerated - MissingLinks.Count);
            return state with { FailuresTolerated = Math.Min(connected, Content?.FailuresTolerated ?? connected) };
        }
    }

    public UnheardVoters Unheard { get; } = new();

    /// <summary>
    /// Whether this member's settings could found a second cluster after the loss of its disk. A fixed cluster of one
    /// ends with that disk, so it has no second one.
    /// </summary>
    public bool CanFoundAgain => _context.Setup is { MayFound: true, Network.HasInquiries: true }
        && _keys.Membership.List is { } list && (list.Members.Count > 1 || _context.Settings.Discovery is not null);

    /// <summary>Null unless a store places its content on some of the members, or a member wants that.</summary>
    public ContentReport? Content => Placed?.Content;

    /// <summary>The page <c>/readyz</c> fails for this alarm, although the copies are complete.</summary>
    private bool HasCorruptionAlarm =>
        _context.Keys.Observer.AlarmsRaised.Any(static alarm => alarm.Kind == AlarmKind.Corrupt);

    private List<(MemberEntry One, MemberEntry Other)> MissingLinks => StrengthRules.MissingLinks(
        _keys.Membership.List?.Members ?? [],
        member => _keys.LastHeartbeatOf(member) is null ? null : _context.Links.Reports.FactsOf(member)?.Unheard);

    private (string Store, ContentReport Content)? Placed
    {
        get
        {
            foreach (var (name, store) in _stores.Entries)
            {
                if ((store as IStoreShortage)?.Content is { } content)
                {
                    return (name.Text, content);
                }
            }
            return null;
        }
    }

    /// <summary>What keeps the stores of the cluster below full strength, as this node sees it.</summary>
    public IReadOnlyList<Weakness> Weaknesses
    {
        get
        {
            var own = OwnReports();
            var stores = own.ConvertAll(static report => report.Store);
            return _keys.Membership.List is not { } list ? [] :
            [
                .. StrengthRules.Weaknesses(
                    list.Members, _context.Settings.Discovery?.Autopilot.Voters ?? 0, stores, Reports,
                    _keys.Membership.DelaysChanges?.Text),
                .. MissingLinks.Select(link => StrengthRules.OfMissingLink(link.One, link.Other, stores)),
                .. Placed is var (store, content) ? StrengthRules.OfShares(list.Members, store, content, Reports) : [],
            ];

            IReadOnlyList<CopyReport>? Reports(MemberEntry member) =>
                member.Id == _keys.Status.Self ? own : ReportsOf(member.Id);
        }
    }

    /// <summary>The public ids of the other members whose heartbeats arrive.</summary>
    public IEnumerable<ulong> ConnectedMembers => _keys.Members
        .Where(member => member.Id != _keys.Status.Self && _keys.LastHeartbeatOf(member.Id) is not null)
        .Select(static member => member.PublicId);

    /// <summary>
    /// The state for a probe. A joining node gets a moment, because it often lacks only one round trip.
    /// </summary>
    public async Task<NodeState> CheckAsync()
    {
        var end = _context.Machine.Now + SettleMax;
        NodeState state;
        while ((state = State).Phase == NodePhase.Joining && _context.Machine.Now < end)
        {
            await _context.Machine.DelayAsync(SettlePoll);
        }
        return state;
    }

    /// <summary>Takes a sample for <see cref="Unheard"/>.</summary>
    public void LookAtLinks() => Unheard.Take(
        _context.Machine.Now,
        [
            .. (_keys.Membership.List?.Voters.Voters ?? [])
                .Where(voter => voter != _keys.Status.Self && _keys.LastHeartbeatOf(voter) is null),
        ]);

    public void Measure(Meters meters)
    {
        var meter = meters.Create("Synod.Hosting");
        meter.CreateObservableGauge(
            "synod_node_ready", () => State.Phase == NodePhase.Ready && !HasCorruptionAlarm ? 1L : 0,
            description: "1 while this member has a complete copy of every store and its vote, and can serve.");
        meter.CreateObservableGauge(
            "synod_disk_stalled", () => CountStalled(StalledPart.Disk),
            description: "Stores whose journal has not finished a write for three seconds.");
        meter.CreateObservableGauge(
            "synod_apply_stalled", () => CountStalled(StalledPart.Apply),
            description: "Stores whose apply thread is blocked, or five seconds behind.");
        meter.CreateObservableGauge(
            "synod_node_failures_tolerated", () => (long)State.FailuresTolerated,
            description: "The ready voters that can fail while the others remain a majority.");
        meter.CreateObservableGauge(
            "synod_node_can_found_again", () => CanFoundAgain ? 1L : 0,
            description: "1 while this member's settings could found a second cluster after the loss of its disk.");
        meter.CreateObservableGauge(
            "synod_store_weakened", MeasureWeaknesses,
            description: "1 for each cause that keeps a store below full strength; 0 for a store without one.");
    }

    /// <summary>The reports of a peer's copies that are not sound; null if it does not answer.</summary>
    public IReadOnlyList<CopyReport>? ReportsOf(NodeId peer) =>
        _context.Links.Reports.ReportsOf(peer) is var reports && (reports.Count > 0
            || _keys.LastHeartbeatOf(peer) is not null || _keys.Membership.BeforeChange?.Contains(peer) == true)
            ? reports
            : _context.Links.Copies.Contains(peer) ? CopyReport.OfWaitingCopy : null;

    /// <summary>The reports of all copies of this node.</summary>
    public List<CopyReport> OwnReports() =>
        LineBacklog.AddTo(_stores.Statuses.Select(OwnReport), _keys.Membership.List, _context.Links.Peers.BacklogFrom);

    private long CountStalled(StalledPart part) =>
        _stores.Entries.ToArray().LongCount(entry => _stores.Stalls.PartOf(entry.Name) == part);

    private CopyReport OwnReport(StoreStatus status)
    {
        var shortage = _stores.Find(status.Store) as IStoreShortage;
        var report = CopyReport.Of(status, shortage) with { Stalled = _stores.Stalls.PartOf(status.Store) };
        return report.IsDiskFull ? report with { Problem = DescribeSpace(shortage!.FreeBytesMin) } : report;
    }

    private string DescribeSpace(long neededBytes)
    {
        try
        {
            var (space, culture) =
                (_context.Machine.Files.SpaceOf(_context.Settings.DataDirectory), CultureInfo.InvariantCulture);
            return string.Create(culture, $"{space.FreeBytes >> 20} MiB free")
                + (neededBytes > 0 ? string.Create(culture, $", {(neededBytes >> 20) + 1} MiB needed") : "")
                + (space.Inodes > 0 && space.FreeInodes <= FewInodes
                    ? string.Create(culture, $", {space.FreeInodes} inodes free")
                    : "");
        }
        catch (Exception e) when (DiskErrors.IsFailure(e))
        {
            return e.Message;
        }
    }

    private IEnumerable<Measurement<long>> MeasureWeaknesses()
    {
        var weak = Weaknesses.SelectMany(static each => each.Stores, static (each, store) => (store, each)).ToList();
        var strong = _stores.Statuses.Select(static own => own.Store.Text).Except(weak.Select(static w => w.store));
        return weak.Select(static w => new Measurement<long>(
                1, new("store", w.store), new("member", w.each.Member), new("cause", w.each.Cause),
                new("remedy", w.each.Remedy)))
            .Concat(strong.Select(
                static store => new Measurement<long>(0, new KeyValuePair<string, object?>("store", store))));
    }
}
