namespace Synod.Contracts.Messages;

/// <summary>
/// The first two bytes of every packet: its kind, and the version of that kind's format. Each kind can change its
/// format independently.
/// </summary>
internal static class PacketStart
{
    /// <summary>The number of bytes before the fields of a packet.</summary>
    public const int Bytes = 2;

    /// <summary>The version that this code writes for all kinds, and the only one that it reads.</summary>
    public const byte Version = 1;

    /// <summary>The kind of a packet; 0 if it is empty.</summary>
    public static PacketKind KindOf(ReadOnlySpan<byte> packet) => packet.IsEmpty ? 0 : (PacketKind)packet[0];

    /// <summary>Writes kind and version.</summary>
    public static void Begin(this ByteWriter writer, PacketKind kind)
    {
        writer.U8((byte)kind);
        writer.U8(Version);
    }

    /// <summary>Reads kind and version. Another kind or version marks the input as malformed.</summary>
    public static void Begin(this ref ByteReader reader, PacketKind kind)
    {
        if (reader.U8() != (byte)kind || reader.U8() != Version)
        {
            reader.Bad();
        }
    }

    /// <summary>The topic of a message about members; 0 for any other packet.</summary>
    internal static MemberTopic TopicOf(ReadOnlySpan<byte> packet) =>
        packet is [(byte)PacketKind.Membership, var topic, ..] ? (MemberTopic)topic : 0;

    /// <summary>Writes the start of a message about members.</summary>
    internal static void Begin(this ByteWriter writer, MemberTopic topic)
    {
        writer.U8((byte)PacketKind.Membership);
        writer.U8((byte)topic);
    }

    /// <summary>Reads the start of a packet. Returns whether it is a message about members with this topic.</summary>
    internal static bool TryBegin(this ref ByteReader reader, MemberTopic topic) =>
        reader.U8() == (byte)PacketKind.Membership && reader.U8() == (byte)topic;
}
