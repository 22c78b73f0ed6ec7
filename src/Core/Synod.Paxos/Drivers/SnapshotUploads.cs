namespace Synod.Paxos.Drivers;

/// <summary>
/// Sends snapshots to peers that need decrees which have left memory. A peer keeps the snapshot that it was offered.
/// Otherwise its download would begin again with each new one, and might never end under load.
/// </summary>
internal sealed class SnapshotUploads(PeerLinks links, DriverOptions options)
{
    /// <summary>After its last request, the peer must store the snapshot and fetch the next decrees.</summary>
    private const int FailureTimeoutsKept = 5;

    private readonly SortedDictionary<NodeId, (Snapshot Snapshot, Instant UsedAt)> _offers = [];
    private readonly Queue<(NodeId Peer, SnapshotPiece Piece)> _due = new();

    /// <summary>Each peer will need the decrees after the slot of its snapshot.</summary>
    public IEnumerable<Slot> Slots => _offers.Values.Select(static offer => offer.Snapshot.Slot);

    public void Offer(Instant now, NodeId peer, Snapshot snapshot) => Plan(now, peer, snapshot, offset: 0);

    public void Step(Instant now, NodeId peer, PieceRequest request)
    {
        if (_offers.TryGetValue(peer, out var offer) && offer.Snapshot.Id == request.Id
            && request.Offset < request.Id.Length)
        {
            Plan(now, peer, offer.Snapshot, request.Offset);
        }
    }

    public void Send()
    {
        while (_due.TryDequeue(out var due))
        {
            links.Send(due.Peer, due.Piece);
        }
    }

    public void DropUnused(Instant now)
    {
        var kept = options.FailureTimeout * FailureTimeoutsKept;
        foreach (var (peer, _) in _offers.Where(offer => now - offer.Value.UsedAt > kept).ToList())
        {
            _offers.Remove(peer);
        }
    }

    private void Plan(Instant now, NodeId peer, Snapshot snapshot, uint offset)
    {
        _offers[peer] = (snapshot, now);
        _due.Enqueue((peer, snapshot.PieceAt(offset)));
    }
}
