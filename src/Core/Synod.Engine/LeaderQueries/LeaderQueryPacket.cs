using Synod.Contracts.Messages;
using Synod.Engine.Requests;
using Synod.Paxos;

namespace Synod.Engine.LeaderQueries;

/// <summary>
/// A question for the leader, or the answer to it. It travels on the control lane, so that it arrives while disks are
/// slow.
/// </summary>
internal static class LeaderQueryPacket
{
    public static void Write(
        ByteWriter writer, ulong clusterId, in LeaderQuestionId id, bool isReply, ReadOnlyMemory<byte> bytes)
    {
        writer.Begin(PacketKind.LeaderQuery);
        writer.U64(clusterId);
        writer.U8(isReply ? (byte)1 : (byte)0);
        writer.U32(id.Asker.Number);
        writer.U64(id.Number);
        writer.U32(id.Attempt);
        writer.Bytes(bytes.Span);
    }

    public static bool TryRead(
        ReadOnlyMemory<byte> packet, ulong clusterId, out LeaderQuestionId id, out bool isReply,
        out ReadOnlyMemory<byte> bytes)
    {
        var r = new ByteReader(packet);
        r.Begin(PacketKind.LeaderQuery);
        var cluster = r.U64();
        isReply = r.Flag();
        id = new LeaderQuestionId(new NodeId(r.U32()), r.U64(), r.U32());
        bytes = r.Bytes();
        return !r.IsBad && r.IsAtEnd && cluster == clusterId && bytes.Length <= LeaderQuery.BytesMax;
    }
}
