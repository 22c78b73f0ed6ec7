using Synod.Contracts.Messages;
using Synod.Paxos;

namespace Synod.Engine.Divergence;

/// <summary>The effect sum of one replica after a slot.</summary>
/// <param name="Slot">A slot at which replicas compare.</param>
/// <param name="Sum">The state machine's effect sum right after the slot.</param>
internal readonly record struct EffectSumAt(Slot Slot, ulong Sum);

/// <summary>The packet that carries an effect sum to the other members, on the control lane.</summary>
internal static class EffectSumPacket
{
    public static void Write(ByteWriter writer, ulong clusterId, in EffectSumAt at)
    {
        writer.Begin(PacketKind.EffectSum);
        writer.U64(clusterId);
        writer.Slot(at.Slot);
        writer.U64(at.Sum);
    }

    public static bool TryRead(ReadOnlyMemory<byte> bytes, ulong clusterId, out EffectSumAt at)
    {
        var r = new ByteReader(bytes);
        r.Begin(PacketKind.EffectSum);
        var cluster = r.U64();
        at = new EffectSumAt(r.Slot(), r.U64());
        return !r.IsBad && r.IsAtEnd && cluster == clusterId;
    }
}
