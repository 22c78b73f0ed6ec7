using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Blobs.Placement;

/// <summary>Sends this member's report to all others, and keeps theirs. It runs on the actor.</summary>
internal sealed class ReportExchange(BlobNode node)
{
    private static readonly TimeSpan SendEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan HoldsFor = TimeSpan.FromSeconds(4);

    /// <summary>An owner that is in contact reports a missed copy itself within this time.</summary>
    private static readonly TimeSpan MissIsReportedAfter = TimeSpan.FromSeconds(2);

    private readonly Dictionary<NodeId, (HolderReport Report, Instant Until)> _reports = [];

    /// <summary>The peers that know the packet. Others would refuse the link.</summary>
    private readonly SortedSet<NodeId> _readers = [];
    private Dictionary<NodeId, TimeSpan> _silences = [];
    private readonly Dictionary<NodeId, ulong> _missMarks = [];
    private readonly SortedDictionary<NodeId, Instant> _missedUntil = [];
    private HolderReport? _sent;
    private Instant _sendAt;
    private Instant _countedAt = Instant.Never;

    public bool HasHeard(ContentCopies wish) => _reports.Keys.Any(member => Of(member)?.Wish == wish);

    /// <summary>Returns null for a silent member.</summary>
    public HolderReport? Of(NodeId member) => member == node.Environment.Self ? _sent
        : _reports.TryGetValue(member, out var last) && node.Actor.Now < last.Until ? last.Report
        : null;

    /// <summary>Tells an owner that an upload has ended without its copy. Otherwise the status counts that.</summary>
    public void TellMissed(NodeId owner)
    {
        if (owner == node.Environment.Self)
        {
            node.Placement.CountMiss();
            return;
        }
        (_missMarks[owner], _sendAt) = (node.NewId(), default);
        _missedUntil[owner] = node.Actor.Now + MissIsReportedAfter;
    }

    /// <summary>
    /// See <see cref="HolderReport.MissedOwners"/>. An owner that is silent here can be in contact with other members.
    /// </summary>
    public List<NodeId> ListMissedOwners(MemberRoll roll)
    {
        foreach (var (owner, until) in _missedUntil.ToList())
        {
            if (roll.Find(owner) is null || (Of(owner) is not null && until <= node.Actor.Now))
            {
                _missedUntil.Remove(owner);
            }
            else if (Of(owner) is null)
            {
                _missedUntil[owner] = node.Actor.Now + MissIsReportedAfter;
            }
        }
        return [.. _missedUntil.Keys];
    }

    /// <summary>Takes an event of the control lane. Returns false for a malformed packet.</summary>
    public bool Take(in PeerEvent e)
    {
        if (e.Kind == PeerEventKind.Frame && HolderReport.Read(e.Frame) is { } report)
        {
            if (report.MissMark != 0 && report.MissMark != _reports.GetValueOrDefault(e.From).Report?.MissMark)
            {
                node.Placement.CountMiss();
            }
            _reports[e.From] = (report, node.Actor.Now + HoldsFor);
            return true;
        }
        TakeOverMissesOf(e.From);
        if (_reports.Remove(e.From) && _reports.Keys.All(peer => Of(peer) is null))
        {
            // The others can store chunks without this member, and forget that in a restart.
            node.Placement.CountMiss();
        }
        _readers.Remove(e.From);
        if (e is { Kind: PeerEventKind.LinkUp, FeatureLevel: >= LinkLevel.Placement })
        {
            _readers.Add(e.From);
            _sendAt = default;
        }
        return e.Kind != PeerEventKind.Frame;
    }

    /// <summary>Sends a report at once if others wait for its news. Mere figures wait for the next second.</summary>
    public void Send(HolderReport own)
    {
        if (node.Actor.Now >= _sendAt || _sent is null || NewsIn(own) != NewsIn(_sent)
            || !own.MissedOwners.SequenceEqual(_sent.MissedOwners))
        {
            (_sent, _sendAt) = (own, node.Actor.Now + SendEvery);
            foreach (var peer in _readers)
            {
                var packet = (own with { MissMark = _missMarks.GetValueOrDefault(peer) }).ToPacket();
                node.Environment.Peers.TrySend(peer, PeerLane.Control, packet.Span);
            }
        }

        static (ulong, bool, bool, bool, ShareProgress) NewsIn(HolderReport report) => (
            report.Layout, report.IsFull, report.HasLateCopies, report.Space is null,
            report.Progress with { Fetched = 0, Surplus = 0 });
    }

    /// <summary>
    /// Silence counts neither while this node is paused nor while it has no leader. Otherwise a node that was cut off
    /// would take all others for dead.
    /// </summary>
    public List<HeardMember> Hear(MemberRoll roll, bool hasLeader)
    {
        var now = node.Actor.Now;
        var passed = hasLeader && _countedAt <= now && now - _countedAt <= HoldsFor ? now - _countedAt : TimeSpan.Zero;
        List<HeardMember> heard =
        [
            .. roll.Members.Select(member => Of(member.Id) is { } report
                ? new HeardMember(member, report)
                : new HeardMember(member, null, _silences.GetValueOrDefault(member.Id) + passed)),
        ];
        heard.FindAll(static member => member.Report is null).ForEach(member => TakeOverMissesOf(member.Id));
        (_silences, _countedAt) = (heard.ToDictionary(static each => each.Id, static each => each.Silence), now);
        return heard;
    }

    /// <summary>A member that has become silent no longer says whose copies it has left out.</summary>
    private void TakeOverMissesOf(NodeId silent)
    {
        if (_reports.TryGetValue(silent, out var last))
        {
            _reports[silent] = (last.Report with { HasLateCopies = false, MissedOwners = [] }, last.Until);
            last.Report.MissedOwners.ToList().ForEach(TellMissed);
            if (last.Report.HasLateCopies)
            {
                node.Placement.CountMiss();
            }
        }
    }
}
