using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Blobs.Placement;

/// <summary>Sends this member's report to all others, and keeps theirs. It runs on the actor.</summary>
internal sealed class ReportExchange(BlobNode node)
{
    private static readonly TimeSpan SendEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan HoldsFor = TimeSpan.FromSeconds(4);

    private readonly Dictionary<NodeId, (HolderReport Report, Instant Until)> _reports = [];
    private readonly SortedSet<NodeId> _connected = [];
    private Dictionary<NodeId, TimeSpan> _silences = [];
    private HolderReport? _sent;
    private Instant _sendAt;
    private Instant _countedAt = Instant.Never;

    public bool HasHeard(ContentCopies wish) => _reports.Keys.Any(member => Of(member)?.Wish == wish);

    /// <summary>Returns null for a silent member.</summary>
    public HolderReport? Of(NodeId member) => member == node.Environment.Self ? _sent
        : _reports.TryGetValue(member, out var last) && node.Actor.Now < last.Until ? last.Report
        : null;

    /// <summary>Takes an event of the control lane. Returns false for a malformed packet.</summary>
    public bool Take(in PeerEvent e)
    {
        if (e.Kind == PeerEventKind.Frame && HolderReport.Read(e.Frame) is { } report)
        {
            var before = Of(e.From);
            _reports[e.From] = (report, node.Actor.Now + HoldsFor);
            if (report.Ledger != before?.Ledger)
            {
                node.Ledger.Hear(report.Ledger);
            }
            return true;
        }
        _reports.Remove(e.From);
        _connected.Remove(e.From);
        if (e.Kind == PeerEventKind.LinkUp)
        {
            _connected.Add(e.From);
            _sendAt = default;
        }
        return e.Kind != PeerEventKind.Frame;
    }

    /// <summary>Sends a report at once if others wait for its news. Mere figures wait for the next second.</summary>
    public void Send(HolderReport own)
    {
        if (node.Actor.Now >= _sendAt || _sent is null || NewsIn(own) != NewsIn(_sent))
        {
            _sent = own;
            _sendAt = node.Actor.Now + SendEvery;
            var packet = own.ToPacket();
            foreach (var peer in _connected)
            {
                node.Environment.Peers.TrySend(peer, PeerLane.Control, packet.Span);
            }
        }

        static (ulong, ulong?, bool, bool, bool, ShareProgress) NewsIn(HolderReport report) => (
            report.Layout, report.Ledger, report.IsRegistered, report.IsFull, report.Space is null,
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
        (_silences, _countedAt) = (heard.ToDictionary(static each => each.Id, static each => each.Silence), now);
        return heard;
    }
}
