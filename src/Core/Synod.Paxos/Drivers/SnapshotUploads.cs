namespace Synod.Paxos.Drivers;

/// <summary>
/// Sends snapshots to peers that need decrees which have left memory. A peer keeps the snapshot that it was offered.
/// Otherwise its download would begin again with each new one, and might never end under load.
/// </summary>
internal sealed class SnapshotUploads(PeerLinks links, DriverOptions options)
{
    /// <summary>After its last request, the peer needs time to store the snapshot and to fetch the next decrees.</summary>
    private const int FailureTimeoutsKept = 5;

    private readonly SortedDictionary<NodeId, (Snapshot Snapshot, Instant UsedAt)> _offers = [];

    public void Offer(Instant now, NodeId peer, Snapshot snapshot) => Send(now, peer, snapshot, offset: 0);

    public void Step(Instant now, NodeId peer, PieceRequest request)
    {
        if (_offers.TryGetValue(peer, out var offer) && offer.Snapshot.Id == request.Id
            && request.Offset < request.Id.Length)
        {
            Send(now, peer, offer.Snapshot, request.Offset);
        }
    }

    /// <summary>Drops unused offers. The peers of the others will need the decrees after the returned slot.</summary>
    public Slot OldestSlot(Instant now)
    {
        var oldest = new Slot(Slot.NumberMax);
        foreach (var (peer, offer) in _offers.ToArray())
        {
            if (now - offer.UsedAt > options.FailureTimeout * FailureTimeoutsKept)
            {
                _offers.Remove(peer);
            }
            else
            {
                oldest = Slot.Min(oldest, offer.Snapshot.Slot);
            }
        }
        return oldest;
    }

    private void Send(Instant now, NodeId peer, Snapshot snapshot, uint offset)
    {
        _offers[peer] = (snapshot, now);
        links.Send(peer, snapshot.PieceAt(offset));
    }
}
