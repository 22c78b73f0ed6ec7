using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Storage.Snapshots;
using Synod.Storage.Values;

namespace Synod.Engine.Snapshots;

/// <summary>Sends a snapshot of this node to peers that need decrees which the journal no longer has.</summary>
internal sealed class SnapshotSource(
    NodeOptions options, IPeers peers, Mailbox<SnapshotRead> reads, SnapshotFile atStart, NamedDamage? damage)
{
    private readonly ByteWriter _packet = new();

    /// <summary>The snapshot before the newest one, if that was added since the start.</summary>
    private SnapshotFile _older;

    /// <summary>Peers get no decrees up to the snapshot of the start, so an earlier one is of no use.</summary>
    private readonly Slot _floor = atStart.Slot;

    /// <summary>The newest durable snapshot of this node.</summary>
    public SnapshotFile Newest { get; private set; } = atStart;

    /// <summary>A snapshot is durable. It can replace one of the same slot.</summary>
    public void Add(SnapshotFile file)
    {
        if (file.Slot > Newest.Slot)
        {
            _older = Newest;
        }
        if (file.Slot >= Newest.Slot)
        {
            Newest = file;
        }
    }

    /// <summary>A snapshot was given up, and this one is the newest now.</summary>
    public void KeepOnly(SnapshotFile newest)
    {
        Newest = newest;
        _older = default;
    }

    /// <summary>
    /// Offers the newest snapshot that includes a slot and names no damaged value. Otherwise each failed fetch would
    /// cost another snapshot, and their files would fill the disk.
    /// </summary>
    /// <returns>False if there is none.</returns>
    public bool TryOffer(NodeId peer, Slot slot)
    {
        var file = IsSpoiled(Newest) ? _older : Newest;
        if (file.Slot == Slot.Zero || file.Slot < Slot.Max(slot, _floor) || IsSpoiled(file))
        {
            return false;
        }
        Send(peer, SnapshotMessageKind.Offer, file, 0, default);
        return true;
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

    private bool IsSpoiled(SnapshotFile file) => damage is not null && damage.Spoils(file.Slot);

    private void Send(
        NodeId peer, SnapshotMessageKind kind, in SnapshotFile file, long offset, ReadOnlyMemory<byte> bytes)
    {
        _packet.Clear();
        new SnapshotPacket(kind, options.ClusterId, file.Slot, offset, file.WholeBytes, bytes).Write(_packet);
        peers.TrySend(peer, PeerLane.Bulk, _packet.Span);
    }
}
