using System.Diagnostics.Metrics;
using System.Globalization;
using Synod.Engine;
using Synod.Engine.Leaders;
using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Engine.Proofs;
using Synod.KeyValue.Alarms;
using Synod.Node.Proofs;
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
    private readonly NodeProofs _proofs;

    public NodeHealth(StoreContext context, HostedStores stores, NodeProofs proofs)
    {
        _context = context;
        _stores = stores;
        _keys = context.Keys.Node;
        _proofs = proofs;
        Silent = new SilentVoters(context);
    }

    public SilentVoters Silent { get; }

    /// <summary>The name of this member in weaknesses and findings.</summary>
    public string Name => _keys.Membership.List?.Find(_keys.Status.Self)?.ToString() ?? _context.Settings.Name;

    /// <summary>
    /// The present state. It causes no probe, so it allows a failure only after a recent question, such as
    /// <see cref="ProveAsync"/>. Any thread may read it.
    /// </summary>
    public NodeState State
    {
        get
        {
            var verdict = _proofs.Current is { } current && DoLeadersServe(current) ? current : null;
            var state = NodeState.Of(
                _keys.Status.Self, _keys.Membership, [.. _stores.Statuses],
                _context.Fault.Reason is { IsCompleted: true } fault ? fault.Result : null,
                members => verdict?.Able(members.Where(member => !_proofs.StandingOf(member).IsDrained)) ?? []);
            var drained = _keys.Membership.List?.Members.Count(member => _proofs.StandingOf(member.Id).IsDrained);
            return Content?.FailuresTolerated - drained is { } disks && disks < state.FailuresTolerated
                ? state with { FailuresTolerated = Math.Max(disks, 0) }
                : state;
        }
    }

    /// <summary>
    /// Whether this member's settings could found a second cluster after the loss of its disk. A fixed cluster of one
    /// ends with that disk, so it has no second one. A trial on loopback has no setting to remove.
    /// </summary>
    public bool CanFoundAgain =>
        _context.Setup is { MayFound: true, Settings.IsTrial: false, Network.HasInquiries: true }
        && _keys.Membership.List is { } list && (list.Members.Count > 1 || _context.Settings.Discovery is not null);

    /// <summary>Null unless a store places its content on some of the members, or a member wants that.</summary>
    public ContentReport? Content => Placed?.Content;

    /// <summary>The page <c>/readyz</c> fails for this alarm, although the copies are complete.</summary>
    private bool HasCorruptionAlarm =>
        _context.Keys.Observer.AlarmsRaised.Any(static alarm => alarm.Kind == AlarmKind.Corrupt);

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
            if (_keys.Membership.List is not { } list)
            {
                return [];
            }
            var own = OwnReports();
            var reported = StrengthRules.Weaknesses(
                list.Members, _context.Settings.Discovery?.Autopilot.Voters ?? 0,
                own.ConvertAll(static report => report.Store), Reports, _keys.Membership.DelaysChanges?.Text);
            List<Weakness> found =
            [
                .. reported,
                .. _proofs.Current is { } verdict ? MissingProofs.Explain(verdict, list, reported) : [],
                .. Placed is var (store, content) ? OfShares(list, store, content, Reports) : [],
                .. from member in list.Members
                   where _proofs.StandingOf(member.Id).IsDrained
                   select StrengthRules.OfDrained(member, own.ConvertAll(static report => report.Store)),
            ];
            return SilenceRules.Explain(found, list.Members, Name, voter => Silent.IsHeardByPeer(voter.Id));

            IReadOnlyList<CopyReport>? Reports(MemberEntry member) =>
                member.Id == _keys.Status.Self ? own : ReportsOf(member.Id);
        }
    }

    /// <inheritdoc cref="MemberVerdict.SharesOverload"/>
    public bool SharesOverload => _keys.Membership.List is { } list
        && _proofs.Current?.SharesOverload(_keys.Status.Self, list.Voters.Voters) == true;

    public bool IsDrained => _proofs.StandingOf(_keys.Status.Self).IsDrained;

    public int LeaderPriority => _context.Settings.LeaderPriority;

    public bool Leads(StoreName store) => _stores.Find(store)?.Work.Leader == _keys.Status.Self;

    /// <summary>The public ids of the other members whose heartbeats arrive.</summary>
    public IEnumerable<ulong> ConnectedMembers => _keys.Members
        .Where(member => member.Id != _keys.Status.Self && _keys.LastHeartbeatOf(member.Id) is not null)
        .Select(static member => member.PublicId);

    /// <summary>
    /// The state for /readyz. A joining node gets a moment, because it often lacks only one round trip.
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

    /// <summary>The state with new proofs of the members. A fault delays it by up to three seconds.</summary>
    public async Task<NodeState> ProveAsync()
    {
        await _proofs.AskAsync();
        return State;
    }

    /// <summary>
    /// Like <see cref="ProveAsync"/>, for a health check or a scrape. It waits only briefly, because a slow answer
    /// would take a sound node out of its load balancer.
    /// </summary>
    public async Task RefreshAsync()
    {
        if (_proofs.RefreshAsync() is { IsCompleted: false } verdict)
        {
            await Task.WhenAny(verdict, _context.Machine.DelayAsync(_proofs.ShortWaitLeft));
        }
    }

    /// <summary>Like <see cref="RefreshAsync"/>, for a property or a gauge.</summary>
    public NodeHealth Refreshed()
    {
        _context.Machine.Wait(_proofs.RefreshAsync(), _proofs.ShortWaitLeft);
        return this;
    }

    /// <summary>Whether all stores serve without this node, and without the others that may stop.</summary>
    public bool CanSpareSelf(MemberVerdict verdict)
    {
        var self = _keys.Status.Self;
        // This node counts as the spare one even if it is faulty, because a faulty member must be able to stop.
        var state = NodeState.Of(
            self, _keys.Membership, [.. _stores.Statuses], fault: null,
            members => [self, .. verdict.Able(members.Where(member => member != self))]);
        var stopping = verdict.Proofs.Count(proof => proof.MayStop && proof.Member != self);
        return state.FailuresTolerated > 0 && (Content?.FailuresTolerated ?? int.MaxValue) > stopping;
    }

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
            "synod_node_failures_tolerated", () => (long)Refreshed().State.FailuresTolerated,
            description: "The proved voters that can fail while the others remain a majority.");
        meter.CreateObservableGauge(
            "synod_node_can_found_again", () => CanFoundAgain ? 1L : 0,
            description: "1 while this member's settings could found a second cluster after the loss of its disk.");
        meter.CreateObservableGauge(
            "synod_store_weakened", MeasureWeaknesses,
            description: "1 for each cause that keeps a store below full strength; 0 for a store without one.");
    }

    /// <summary>The reports of a peer's copies that are not sound; null if it does not answer.</summary>
    public IReadOnlyList<CopyReport>? ReportsOf(NodeId peer) =>
        _context.Links.Reports.ReportsOf(peer) is var reports && (reports.Count > 0 || _context.Hears(peer))
            ? reports
            : _context.Links.Copies.Contains(peer) ? CopyReport.OfWaitingCopy : null;

    /// <summary>The reports of all copies of this node.</summary>
    public List<CopyReport> OwnReports() => [.. _stores.Statuses.Select(OwnReport)];

    /// <summary>All writes of a log pass its leader, so no member is spare while that one lacks its proof.</summary>
    private bool DoLeadersServe(MemberVerdict verdict)
    {
        var voters = _keys.Membership.List?.Voters.Voters ?? [];
        return verdict.Stores.All(store => _stores.Find(store)?.Work.Leader is not { } leader || Serves(leader, store));

        // A new leader inherits the writes that wait, which can fill the lines that it has proved before.
        bool Serves(NodeId leader, StoreName store) =>
            (verdict.Waiting.All(wait => wait.Store != store.Number) || _proofs.HasSeenLeader(verdict, leader, store))
            && (leader == NodeId.None || Reach.Of(leader, verdict, voters, store.Number).IsMajority);
    }

    private List<Weakness> OfShares(
        MemberList list, string store, ContentReport content, Func<MemberEntry, IReadOnlyList<CopyReport>?> reportsOf)
    {
        var reported = StrengthRules.OfShares(list.Members, store, content, reportsOf).ToList();
        return _proofs.Current is { } verdict
            ? [.. reported, .. MissingProofs.OfShares(verdict, list, store, content, reported)]
            : reported;
    }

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
        var weak = Refreshed().Weaknesses
            .SelectMany(static each => each.Stores, static (each, store) => (store, each)).ToList();
        var strong = _stores.Statuses.Select(static own => own.Store.Text).Except(weak.Select(static w => w.store));
        return weak.Select(static w => new Measurement<long>(
                1, new("store", w.store), new("member", w.each.Member), new("cause", w.each.Cause),
                new("remedy", w.each.Remedy)))
            .Concat(strong.Select(
                static store => new Measurement<long>(0, new KeyValuePair<string, object?>("store", store))));
    }
}
