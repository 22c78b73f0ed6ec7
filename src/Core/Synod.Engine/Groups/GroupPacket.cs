using System.Text;
using Synod.Contracts;
using Synod.Contracts.Messages;

namespace Synod.Engine.Groups;

/// <summary>What a <see cref="PacketKind.Group"/> packet holds.</summary>
internal enum GroupPacketKind : byte
{
    /// <summary>A packet of the group.</summary>
    Frame = 0,

    /// <summary>
    /// The identity of the sender's data directory of this group. It opens the group's link on this lane. With the
    /// group's name after the identity, it only announces that name. Builds that compare no names ignore this form,
    /// whereas a new kind would make them close the connection.
    /// </summary>
    Hello = 1,

    /// <summary>The sender closes the group's links to the receiver, and says why.</summary>
    Refusal = 2,
}

/// <summary>Packets between the same group on two nodes, on links that all groups share.</summary>
internal static class GroupPacket
{
    /// <summary>Bytes before the content.</summary>
    public const int HeaderBytes = PacketStart.Bytes + 1 + 4;

    private const int IdentityBytes = 1 + 16;
    private const int NameBytesMax = 1024;

    public static void Begin(ByteWriter writer, GroupPacketKind kind, uint group)
    {
        writer.Begin(PacketKind.Group);
        writer.U8((byte)kind);
        writer.U32(group);
    }

    public static bool TryRead(
        ReadOnlyMemory<byte> packet, out GroupPacketKind kind, out uint group, out ReadOnlyMemory<byte> content)
    {
        var r = new ByteReader(packet);
        r.Begin(PacketKind.Group);
        kind = (GroupPacketKind)r.U8();
        group = r.U32();
        content = r.IsBad ? default : packet[HeaderBytes..];
        return !r.IsBad && kind <= GroupPacketKind.Refusal;
    }

    public static void WriteIdentity(ByteWriter writer, DataIdentity identity, bool wantsAnswer)
    {
        writer.U8(wantsAnswer ? (byte)1 : (byte)0);
        writer.U64((ulong)(identity.Bits >> 64));
        writer.U64((ulong)identity.Bits);
    }

    public static void WriteName(ByteWriter writer, string name)
    {
        WriteIdentity(writer, DataIdentity.None, wantsAnswer: false);
        Encoding.UTF8.GetBytes(name, writer.Take(Encoding.UTF8.GetByteCount(name)));
    }

    public static string? NameIn(ReadOnlySpan<byte> content) =>
        content.Length - IdentityBytes is > 0 and <= NameBytesMax
            ? Encoding.UTF8.GetString(content[IdentityBytes..])
            : null;

    public static bool TryReadIdentity(ReadOnlyMemory<byte> content, out DataIdentity identity, out bool wantsAnswer)
    {
        var r = new ByteReader(content);
        wantsAnswer = r.Flag();
        identity = new DataIdentity(new UInt128(r.U64(), r.U64()));
        return !r.IsBad && r.IsAtEnd;
    }
}
