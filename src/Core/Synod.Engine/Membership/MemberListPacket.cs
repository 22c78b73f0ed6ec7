using Synod.Contracts;
using Synod.Contracts.Messages;

namespace Synod.Engine.Membership;

/// <summary>What a <see cref="MemberListPacket"/> says. The numbers are on the wire.</summary>
internal enum MemberListMessage : byte
{
    /// <summary>The newest list that the sender knows to be chosen.</summary>
    Chosen = 1,

    /// <summary>The answer to a chosen list: the number of the sender's list.</summary>
    Known = 2,

    /// <summary>The answer of a node with an empty data directory: it asks to be admitted.</summary>
    Application = 3,

    /// <summary>A list that the leader should propose.</summary>
    Proposal = 4,

    // The number 5 is not used again.

    /// <summary>The list that the group with this number has reached at the sender, under a leader.</summary>
    Group = 6,

    /// <summary>The same without a leader. The list is missing if the sender's copy has none yet.</summary>
    LeaderlessGroup = 7,

    /// <summary>The sender's directory durably has this format; see <see cref="GateExchange"/>.</summary>
    Format = 8,
}

/// <summary>A message about the member list.</summary>
internal readonly record struct MemberListPacket(
    MemberListMessage Message, MemberList? List, ulong Number = 0, DataIdentity Identity = default, string Name = "")
{
    public static bool TryRead(ReadOnlyMemory<byte> bytes, out MemberListPacket packet)
    {
        var r = new ByteReader(bytes);
        packet = default;
        if (!r.TryBegin(MemberTopic.MemberList))
        {
            return false;
        }
        packet = new MemberListPacket(
            (MemberListMessage)r.U8(), MemberListCodec.Read(r.Bytes()), r.U64(), r.Identity(), r.Text());
        return !r.IsBad && r.IsAtEnd && packet.Message switch
        {
            MemberListMessage.Chosen or MemberListMessage.Proposal or MemberListMessage.Group =>
                packet.List is not null,
            MemberListMessage.Known or MemberListMessage.Application or MemberListMessage.Format => packet.List is null,
            MemberListMessage.LeaderlessGroup => true,
            _ => false,
        };
    }

    public ReadOnlySpan<byte> ToBytes()
    {
        var writer = new ByteWriter(128);
        writer.Begin(MemberTopic.MemberList);
        writer.U8((byte)Message);
        writer.Bytes(List is null ? [] : MemberListCodec.Write(List).Span);
        writer.U64(Number);
        writer.Identity(Identity);
        writer.Text(Name);
        return writer.Span;
    }
}
