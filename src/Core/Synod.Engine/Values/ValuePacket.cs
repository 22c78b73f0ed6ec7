using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Storage.Values;

namespace Synod.Engine.Values;

/// <summary>Asks for a piece of a value, or carries it.</summary>
/// <param name="Name">The value.</param>
/// <param name="Offset">The position of the piece in the value.</param>
/// <param name="Piece">The bytes; empty in a request.</param>
/// <param name="StalledAt">
/// In a request: a slot that the sender cannot apply without the value, or zero. A peer that has applied the slot and
/// lacks the value offers a snapshot.
/// </param>
internal readonly record struct ValuePacket(ValueName Name, int Offset, ReadOnlyMemory<byte> Piece, Slot StalledAt)
{
    public const int PieceBytesMax = 256 << 10;

    public static bool TryRead(ReadOnlyMemory<byte> bytes, ulong clusterId, out ValuePacket packet)
    {
        var r = new ByteReader(bytes);
        r.Begin(PacketKind.Value);
        var cluster = r.U64();
        var name = new ValueName(r.Bytes(), r.I64(), (int)r.U32(), r.U32());
        packet = new ValuePacket(name, (int)r.U32(), r.Bytes(), r.Slot());
        return !r.IsBad && r.IsAtEnd && cluster == clusterId && !name.Key.IsEmpty
            && packet.Offset >= 0 && packet.Offset < name.Length && packet.Piece.Length <= name.Length - packet.Offset;
    }

    public void Write(ByteWriter writer, ulong clusterId)
    {
        writer.Begin(PacketKind.Value);
        writer.U64(clusterId);
        writer.Bytes(Name.Key.Span);
        writer.I64(Name.Revision);
        writer.U32((uint)Name.Length);
        writer.U32(Name.Checksum);
        writer.U32((uint)Offset);
        writer.Bytes(Piece.Span);
        writer.Slot(StalledAt);
    }
}

/// <summary>A packet between the core actor and the apply actor.</summary>
/// <param name="Peer">Its sender or its receiver; none for all peers.</param>
/// <param name="Packet">The packet.</param>
/// <param name="NeedsSnapshot">The packet is a request of the peer that only a snapshot can answer.</param>
internal readonly record struct ValueMessage(NodeId Peer, ValuePacket Packet, bool NeedsSnapshot = false);
