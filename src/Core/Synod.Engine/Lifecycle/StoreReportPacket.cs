using Synod.Contracts.Messages;
using Synod.Engine.Groups;
using Synod.Engine.Membership;

namespace Synod.Engine.Lifecycle;

/// <summary>The stores that the sender holds.</summary>
internal static class StoreReportPacket
{
    public static ReadOnlyMemory<byte> Write(IReadOnlyList<StoreStatus> stores)
    {
        var writer = new ByteWriter(128);
        writer.Begin(MemberTopic.Stores);
        writer.U32((uint)stores.Count);
        foreach (var status in stores)
        {
            writer.U32(status.Store.Number);
            writer.Text(status.Store.Text);
            writer.U8(status.Store.HasLog ? (byte)1 : (byte)0);
            writer.U8((byte)status.Condition);
            writer.U64(status.WrittenUnder);
            writer.Flag(status.AwaitsFounding);
            writer.Flag(status.NeedsLogin);
        }
        return writer.Memory;
    }

    /// <summary>Returns null if the bytes are another packet, or malformed.</summary>
    public static StoreStatus[]? Read(ReadOnlyMemory<byte> bytes)
    {
        var r = new ByteReader(bytes);
        if (!r.TryBegin(MemberTopic.Stores) || r.U32() is not (< SharedLinks.GroupsMax and var count))
        {
            return null;
        }
        var stores = new StoreStatus[count];
        for (var i = 0; i < count; i++)
        {
            stores[i] = new StoreStatus(new StoreName(r.U32(), r.Text(), r.Flag()), (StoreCondition)r.U8())
            {
                WrittenUnder = r.U64(),
                AwaitsFounding = r.Flag(),
                NeedsLogin = r.Flag(),
            };
        }
        return !r.IsBad && r.IsAtEnd && Array.TrueForAll(stores, IsSound) ? stores : null;
    }

    private static bool IsSound(StoreStatus status) =>
        status.Store.Number is > 0 and < SharedLinks.GroupsMax && Enum.IsDefined(status.Condition);
}
