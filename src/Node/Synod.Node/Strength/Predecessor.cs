using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine.Groups;

namespace Synod.Node.Strength;

/// <summary>
/// The reports to and from a member of 0.3.0. They have no facts, no clock and no stalled parts, because that release
/// would count them as malformed. The release 0.5.0 deletes this class.
/// </summary>
internal static class Predecessor
{
    public static bool Has(uint linkLevel) => linkLevel < LinkLevel.Facts;

    /// <summary>Returns null if the bytes are another packet, or malformed.</summary>
    public static ReportPacket? ReadReport(ReadOnlyMemory<byte> packet)
    {
        var r = new ByteReader(packet);
        if (!r.TryBegin(MemberTopic.Copies))
        {
            return null;
        }
        List<CopyReport> copies = [];
        while (!r.IsAtEnd && copies.Count < SharedLinks.GroupsMax)
        {
            copies.Add(ReportPacket.ReadCopy(ref r));
        }
        return r.IsBad || !r.IsAtEnd ? null : new ReportPacket(copies);
    }

    public static ReadOnlyMemory<byte> WriteReport(IReadOnlyList<CopyReport> copies)
    {
        var writer = new ByteWriter(512);
        writer.Begin(MemberTopic.Copies);
        foreach (var copy in copies)
        {
            ReportPacket.WriteCopy(writer, copy);
        }
        return writer.Memory;
    }
}
