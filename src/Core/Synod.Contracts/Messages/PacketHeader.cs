namespace Synod.Contracts.Messages;

/// <summary>
/// The header of a packet of log messages. Such a packet contains all messages that one turn of a replica sends to one
/// peer over one lane.
/// </summary>
/// <param name="Group">The number of the group that the log belongs to.</param>
/// <param name="Configuration">The sender's configuration number.</param>
/// <param name="Incarnation">The sender's incarnation.</param>
internal readonly record struct PacketHeader(uint Group, ulong Configuration, uint Incarnation)
{
    /// <summary>The size of a header in bytes.</summary>
    public const int Length = PacketStart.Bytes + 4 + 8 + 4;

    /// <summary>Writes the header.</summary>
    public void Write(ByteWriter writer)
    {
        writer.Begin(PacketKind.Log);
        writer.U32(Group);
        writer.U64(Configuration);
        writer.U32(Incarnation);
    }

    /// <summary>Reads a header. A packet of another kind or version is malformed.</summary>
    public static PacketHeader Read(ref ByteReader reader)
    {
        reader.Begin(PacketKind.Log);
        return new PacketHeader(reader.U32(), reader.U64(), reader.U32());
    }
}
