using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;

namespace Synod.Engine.Membership;

/// <summary>
/// The list of identities that the sender has stored, if any, and the state with which it began. It travels on the
/// control lane.
/// </summary>
/// <param name="ClusterId">The cluster.</param>
/// <param name="IsActive">Every member has confirmed the list to the sender.</param>
/// <param name="Identities">
/// The identity of each initial member, in order of their numbers; empty before they are stored.
/// </param>
/// <param name="Beginning">The state with which the sender began. It has no meaning once the sender is active.</param>
internal readonly record struct BootstrapPacket(
    ulong ClusterId, bool IsActive, IReadOnlyList<DataIdentity> Identities, StateBeginning Beginning)
{
    public void Write(ByteWriter writer)
    {
        writer.Begin(MemberTopic.Bootstrap);
        writer.U64(ClusterId);
        writer.U8(IsActive ? (byte)1 : (byte)0);
        writer.U32((uint)Identities.Count);
        foreach (var identity in Identities)
        {
            writer.U64((ulong)(identity.Bits >> 64));
            writer.U64((ulong)identity.Bits);
        }
        writer.Slot(Beginning.Slot);
        writer.U64(Beginning.EffectSum);
    }

    public static bool TryRead(ReadOnlyMemory<byte> bytes, out BootstrapPacket packet)
    {
        var r = new ByteReader(bytes);
        if (!r.TryBegin(MemberTopic.Bootstrap))
        {
            packet = default;
            return false;
        }
        var cluster = r.U64();
        var active = r.Flag();
        var count = r.U32();
        var identities = new List<DataIdentity>();
        for (var i = 0; i < count && i < MemberSet.MembersMax && !r.IsBad; i++)
        {
            identities.Add(new DataIdentity(new UInt128(r.U64(), r.U64())));
        }
        packet = new BootstrapPacket(cluster, active, identities, new StateBeginning(r.Slot(), r.U64()));
        return !r.IsBad && r.IsAtEnd;
    }
}
