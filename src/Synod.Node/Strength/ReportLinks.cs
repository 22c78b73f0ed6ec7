using System.Collections.Concurrent;
using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine.Lifecycle;
using Synod.Node.Machines;
using Synod.Paxos;

namespace Synod.Node.Strength;

/// <summary>
/// Tells the peers which copies of this node are not sound, and takes their reports out of the links. While all copies
/// are sound, it sends nothing. Any thread may use it.
/// </summary>
internal sealed class ReportLinks(Machine machine, IPeers links, NodeFault fault) : IPeers, IAsyncDisposable
{
    /// <summary>The first level that knows the packet.</summary>
    private const uint Level = LinkLevel.LockExpiry;

    private static readonly TimeSpan SendEvery = TimeSpan.FromMilliseconds(500);

    /// <summary>A report is repeated while it holds. The packet that ends it can be lost.</summary>
    private static readonly TimeSpan HoldsFor = TimeSpan.FromSeconds(5);

    private sealed record Peer(bool SendsReports, IReadOnlyList<CopyReport> Reports, Instant Until);

    private readonly ConcurrentDictionary<NodeId, Peer> _peers = new();
    private readonly Loops _loops = new(machine, e => fault.ThreadFailed("reports", e));

    /// <summary>The last reports of a peer that still hold.</summary>
    public IReadOnlyList<CopyReport> ReportsOf(NodeId member) =>
        _peers.TryGetValue(member, out var peer) && machine.Now < peer.Until ? peer.Reports : [];

    public void Start(Func<IEnumerable<CopyReport>> own)
    {
        var wasSound = true;
        _loops.Repeat(SendEvery, () =>
        {
            var reports = own().Where(static report => !report.IsSound).ToList();
            if (reports.Count > 0 || !wasSound)
            {
                var packet = CopyReport.Write(reports);
                foreach (var peer in _peers.Where(static p => p.Value.SendsReports).Select(static p => p.Key).Order())
                {
                    links.TrySend(peer, PeerLane.Control, packet.Span);
                }
            }
            wasSound = reports.Count == 0;
        });
    }

    public bool TrySend(NodeId to, PeerLane lane, ReadOnlySpan<byte> frame) => links.TrySend(to, lane, frame);

    public LinkDelay DelayOf(NodeId peer, PeerLane lane) => links.DelayOf(peer, lane);

    public void Hold() => links.Hold();

    public void Flush() => links.Flush();

    public void Refuse(NodeId peer, string reason) => links.Refuse(peer, reason);

    public bool TryTakeEvent(out PeerEvent e, PeerLane upTo = PeerLane.Bulk)
    {
        while (links.TryTakeEvent(out e, upTo))
        {
            if (e.Lane != PeerLane.Control || !TryKeep(e))
            {
                return true;
            }
        }
        return false;
    }

    public ValueTask DisposeAsync() => _loops.DisposeAsync();

    /// <returns>Whether the event is for no store.</returns>
    private bool TryKeep(in PeerEvent e)
    {
        if (e.Kind == PeerEventKind.LinkUp)
        {
            _peers[e.From] = new Peer(e.FeatureLevel >= Level, [], default);
        }
        else if (e.Kind == PeerEventKind.LinkDown)
        {
            _peers.TryRemove(e.From, out _);
        }
        else if (e.Frame.Span is [(byte)PacketKind.Membership, ..] && _peers.TryGetValue(e.From, out var peer))
        {
            // An earlier release reports only the conditions of the stores beside the keys, for the catalogue.
            var reports = !peer.SendsReports
                ? StoreReportPacket.Read(e.Frame)?.Select(static status => CopyReport.Of(status)).ToList()
                : CopyReport.IsPacket(e.Frame.Span) ? CopyReport.Read(e.Frame) : null;
            if (reports is not null)
            {
                _peers[e.From] = peer with { Reports = reports, Until = machine.Now + HoldsFor };
                return peer.SendsReports;
            }
        }
        return false;
    }
}
