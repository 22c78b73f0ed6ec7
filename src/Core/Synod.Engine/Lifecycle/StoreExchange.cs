using Synod.Contracts;
using Synod.Engine.Membership;
using Synod.Paxos;

namespace Synod.Engine.Lifecycle;

/// <summary>
/// Tells the peers which stores this member holds, and builds the <see cref="StoreCatalogue"/> from their reports.
/// </summary>
internal sealed class StoreExchange(NodeOptions options, MemberBoard board, IPeers links)
{
    /// <summary>
    /// A report is repeated, because it can be lost, or reach a peer that does not admit this node yet.
    /// </summary>
    private const int ReportsPerElectionTimeout = 4;

    private readonly SortedList<NodeId, StoreReport> _peers = [];
    private IReadOnlyList<StoreStatus>? _own;
    private MemberList? _list;
    private Instant _sendAt;

    /// <summary>The peer may be a new process with other stores, so its last report no longer counts.</summary>
    public void LinkUp(NodeId peer)
    {
        _sendAt = default;
        Put(new StoreReport(peer, null));
    }

    public void LinkDown(NodeId peer)
    {
        _peers.Remove(peer);
        Publish();
    }

    public void Take(NodeId from, StoreStatus[] stores)
    {
        if (_peers.TryGetValue(from, out var last) && last.Stores?.SequenceEqual(stores) != true)
        {
            Put(new StoreReport(from, stores));
        }
    }

    public void Turn(Instant now, MemberList list)
    {
        if (!ReferenceEquals(_own, board.OwnStores) || !ReferenceEquals(_list, list))
        {
            (_own, _list, _sendAt) = (board.OwnStores, list, default);
            Publish();
        }
        // Under the first list, only a store is news.
        if (now >= _sendAt && (list.Number > 1 || _own!.Count > 0))
        {
            _sendAt = now + (options.Replica.ElectionTimeout / ReportsPerElectionTimeout);
            Send(_own!);
        }
    }

    private void Send(IReadOnlyList<StoreStatus> own)
    {
        var packet = StoreReportPacket.Write(own);
        foreach (var peer in _peers.Keys)
        {
            links.TrySend(peer, PeerLane.Control, packet.Span);
        }
    }

    private void Put(StoreReport report)
    {
        _peers[report.Member] = report;
        Publish();
    }

    private void Publish() => board.Catalogue = new StoreCatalogue(
    [
        new StoreReport(options.Self, board.OwnStores),
        .. _peers.Values.Where(report => _list?.Find(report.Member) is not null),
    ]);
}
