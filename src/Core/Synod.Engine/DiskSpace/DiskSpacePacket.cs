using Synod.Contracts.Messages;

namespace Synod.Engine.DiskSpace;

/// <summary>
/// Says whether the sender's disk is full. It is a message on the control lane and not a decree, so it arrives even
/// when no disk can store a decree.
/// </summary>
internal static class DiskSpacePacket
{
    public static void Write(ByteWriter writer, ulong clusterId, bool hasNoSpace)
    {
        writer.Begin(PacketKind.DiskAlarm);
        writer.U64(clusterId);
        writer.U8(hasNoSpace ? (byte)1 : (byte)0);
    }

    public static bool TryRead(ReadOnlyMemory<byte> bytes, ulong clusterId, out bool hasNoSpace)
    {
        var r = new ByteReader(bytes);
        r.Begin(PacketKind.DiskAlarm);
        var cluster = r.U64();
        hasNoSpace = r.Flag();
        return !r.IsBad && r.IsAtEnd && cluster == clusterId;
    }
}
