using Synod.Paxos;

namespace Synod.Contracts.Messages;

/// <summary>The kind of a <see cref="SnapshotPacket"/>. Peers exchange the numbers, so they never change.</summary>
internal enum SnapshotMessageKind : byte
{
    /// <summary>
    /// Offers a snapshot to a peer that asked for decrees which the sender's journal no longer has. The message
    /// contains the slot and the length of the snapshot.
    /// </summary>
    Offer = 1,

    /// <summary>Requests the bytes from an offset on.</summary>
    Fetch = 2,

    /// <summary>Some bytes of the snapshot.</summary>
    Piece = 3,

    /// <summary>The sender does not have the requested snapshot, or has deleted it.</summary>
    Gone = 4,
}

/// <summary>
/// A message of a snapshot transfer, sent on the bulk lane. A snapshot contains the state of the state machine only,
/// never promises, ballots or accepted values.
/// </summary>
/// <param name="Kind">The kind of the message.</param>
/// <param name="ClusterId">The cluster of both peers.</param>
/// <param name="Slot">The last slot of the snapshot, which identifies it.</param>
/// <param name="Offset">In Fetch and Piece: the position of the bytes.</param>
/// <param name="Length">In Offer and Piece: the length of the snapshot.</param>
/// <param name="Bytes">In Piece: at least one byte.</param>
internal readonly record struct SnapshotPacket(
    SnapshotMessageKind Kind, ulong ClusterId, Slot Slot, long Offset, long Length, ReadOnlyMemory<byte> Bytes)
{
    /// <summary>The most bytes in one Piece.</summary>
    public const int PieceBytesMax = 256 << 10;

    /// <summary>Writes the message.</summary>
    public void Write(ByteWriter writer)
    {
        Check.That(Bytes.Length <= PieceBytesMax);
        writer.Begin(PacketKind.Snapshot);
        writer.U8((byte)Kind);
        writer.U64(ClusterId);
        writer.Slot(Slot);
        writer.I64(Offset);
        writer.I64(Length);
        writer.Bytes(Bytes.Span);
    }

    /// <summary>Reads a message. Returns false if it is malformed, of another cluster, or beyond a limit.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> bytes, ulong clusterId, out SnapshotPacket packet)
    {
        var r = new ByteReader(bytes);
        r.Begin(PacketKind.Snapshot);
        packet = new SnapshotPacket((SnapshotMessageKind)r.U8(), r.U64(), r.Slot(), r.I64(), r.I64(), r.Bytes());
        var hasFittingBytes = packet.Kind == SnapshotMessageKind.Piece
            ? packet.Bytes.Length > 0 && packet.Offset <= packet.Length - packet.Bytes.Length
            : packet.Bytes.IsEmpty;
        return !r.IsBad && r.IsAtEnd
            && packet.Kind is >= SnapshotMessageKind.Offer and <= SnapshotMessageKind.Gone
            && packet.ClusterId == clusterId
            && packet.Slot != Slot.Zero && packet.Offset >= 0 && packet.Length >= 0
            && packet.Bytes.Length <= PieceBytesMax && hasFittingBytes;
    }
}
