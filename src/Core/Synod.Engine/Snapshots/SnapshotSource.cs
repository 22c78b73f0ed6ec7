using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Storage.Snapshots;

namespace Synod.Engine.Snapshots;

/// <summary>Sends this node's newest snapshot to peers that need decrees which the journal no longer has.</summary>
internal sealed class SnapshotSource(NodeOptions options, IPeers peers, Mailbox<SnapshotRead> reads)
{
    private readonly ByteWriter _packet = new();

    /// <summary>The newest durable snapshot of this node.</summary>
    public SnapshotFile Newest { get; set; }

    /// <summary>Offers the snapshot to a peer that needs decrees which only a snapshot has.</summary>
    public void Offer(NodeId peer)
    {
        if (Newest.Slot != Slot.Zero)
        {
            Send(peer, SnapshotMessageKind.Offer, Newest, 0, default);
        }
    }

    /// <summary>Takes a peer's request for a piece. If there is no room, the peer asks again.</summary>
    public void Fetch(NodeId peer, in SnapshotPacket packet) =>
        reads.TryPost(new SnapshotRead(peer, packet.Slot, packet.Offset, options.Snapshots.PieceBytes));

    /// <summary>Sends a piece that was read from the file.</summary>
    public void Answer(in SnapshotEvent e)
    {
        var kind = e.Kind == SnapshotEventKind.Read && !e.Bytes.IsEmpty
            ? SnapshotMessageKind.Piece : SnapshotMessageKind.Gone;
        Send(e.Reader, kind, e.File, e.Offset, e.Bytes);
    }

    private void Send(
        NodeId peer, SnapshotMessageKind kind, in SnapshotFile file, long offset, ReadOnlyMemory<byte> bytes)
    {
        _packet.Clear();
        new SnapshotPacket(kind, options.ClusterId, file.Slot, offset, file.WholeBytes, bytes).Write(_packet);
        peers.TrySend(peer, PeerLane.Bulk, _packet.Span);
    }
}
