using Synod.Contracts.Messages;
using Synod.Engine.Groups;
using Synod.Registers.Deletion;
using Synod.Registers.Messages;

namespace Synod.Simulation.Faults;

internal readonly record struct FrameKind(uint Group, PacketKind Packet, byte Message)
{
    /// <summary>A packet with several messages has the kind of the first one.</summary>
    public static FrameKind Of(byte[] frame)
    {
        if (!SharedLinks.TryUnwrap(frame, out var group, out var packet))
        {
            return new FrameKind(group, PacketKind.Group, Message: 0);
        }
        var kind = PacketStart.KindOf(packet.Span);
        return new FrameKind(group, kind, kind switch
        {
            PacketKind.Log => packet.Span[PacketHeader.Length],
            PacketKind.Registers => FirstMessageOf(new ByteReader(packet[RegisterPacketHeader.Length..])),
            _ => (byte)PacketStart.TopicOf(packet.Span),
        });
    }

    private static byte FirstMessageOf(ByteReader registers)
    {
        var kind = registers.U8();
        if (kind != (byte)MessageKind.Horizons)
        {
            return kind;
        }
        registers.U64();
        HorizonState.Read(ref registers);
        return registers.U8();
    }
}
