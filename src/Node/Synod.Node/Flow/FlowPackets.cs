using Synod.Contracts;
using Synod.Contracts.Messages;

namespace Synod.Node.Flow;

/// <summary>A part of a long frame, on the lane of that frame. The receiver confirms each piece.</summary>
/// <param name="Offset">The bytes that the sender has sent on this lane, including this piece.</param>
/// <param name="FrameBytes">The length of the frame. With 0, the piece is a mark, which only asks for a report.</param>
/// <param name="Position">Where the bytes lie in the frame.</param>
/// <param name="Bytes">The part.</param>
internal readonly record struct Piece(
    long Offset, int FrameBytes = 0, int Position = 0, ReadOnlyMemory<byte> Bytes = default)
{
    public const int HeaderBytes = PacketStart.Bytes + 8 + 4 + 4;

    /// <summary>The offset at which the frame begins. It identifies the frame.</summary>
    public long FrameOffset => Offset - Bytes.Length - Position;

    /// <summary>Returns null for a malformed packet.</summary>
    public static Piece? Read(ReadOnlyMemory<byte> packet, int frameBytesMax)
    {
        var reader = new ByteReader(packet);
        reader.Begin(PacketKind.Flow);
        var (offset, frameBytes, position) = (reader.I64(), reader.U32(), reader.U32());
        return reader.IsBad || frameBytes > frameBytesMax || (long)position + packet.Length - HeaderBytes > frameBytes
            ? null
            : new Piece(offset, (int)frameBytes, (int)position, packet[HeaderBytes..]);
    }

    /// <summary>Writes what precedes the bytes.</summary>
    public void WriteHeader(ByteWriter writer)
    {
        writer.Begin(PacketKind.Flow);
        writer.I64(Offset);
        writer.U32((uint)FrameBytes);
        writer.U32((uint)Position);
    }
}

/// <summary>What one end knows of a lane. It uses the control lane, so that it passes the queues.</summary>
/// <param name="Lane">The lane.</param>
/// <param name="Received">The offset of the last piece that the sender of the report has taken.</param>
/// <param name="Queued">How long its own frames wait; zero if they are not late.</param>
/// <param name="Progress">How long those had waited that have just arrived.</param>
internal readonly record struct LaneReport(PeerLane Lane, long Received, TimeSpan Queued, TimeSpan Progress)
{
    /// <summary>Returns null for a malformed packet.</summary>
    public static LaneReport? Read(ReadOnlyMemory<byte> packet)
    {
        var reader = new ByteReader(packet);
        reader.Begin(PacketKind.Flow);
        var report = new LaneReport(
            (PeerLane)reader.U8(), reader.I64(), TimeSpan.FromMilliseconds(reader.U32()),
            TimeSpan.FromMilliseconds(reader.U32()));
        return !reader.IsBad && reader.IsAtEnd && report.Lane is PeerLane.Data or PeerLane.Bulk ? report : null;
    }

    public void Write(ByteWriter writer)
    {
        writer.Begin(PacketKind.Flow);
        writer.U8((byte)Lane);
        writer.I64(Received);
        writer.U32(uint.CreateSaturating(Queued.TotalMilliseconds));
        writer.U32(uint.CreateSaturating(Progress.TotalMilliseconds));
    }
}
