using Synod.Contracts.Messages;

namespace Synod.Registers.Messages;

/// <summary>The header of a packet. The messages of one turn to one peer follow it.</summary>
/// <param name="Configuration">The number of the sender's configuration.</param>
/// <param name="Incarnation">The sender's incarnation.</param>
internal readonly record struct RegisterPacketHeader(ulong Configuration, uint Incarnation)
{
    /// <summary>The size of a header in bytes.</summary>
    public const int Length = PacketStart.Bytes + 8 + 4;

    public void Write(ByteWriter writer)
    {
        writer.Begin(PacketKind.Registers);
        writer.U64(Configuration);
        writer.U32(Incarnation);
    }

    public static RegisterPacketHeader Read(ref ByteReader reader)
    {
        reader.Begin(PacketKind.Registers);
        return new RegisterPacketHeader(reader.U64(), reader.U32());
    }
}
