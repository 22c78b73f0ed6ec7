using Synod.Contracts.Messages;
using Synod.Paxos;

namespace Synod.Registers.Deletion;

/// <summary>The horizons that a node stores and tells its peers (decision 0065). No number ever falls.</summary>
/// <param name="Own">
/// In a register that this node's acceptor does not hold, every value up to this round is dead, on any node.
/// </param>
/// <param name="Common">
/// Every value up to this round is dead in all registers, because a change of members has written the live ones again.
/// </param>
internal readonly record struct HorizonState(ulong Own, ulong Common)
{
    /// <summary>The horizon of a register that the node does not hold.</summary>
    public ulong OfAbsent => Math.Max(Own, Common);

    public static HorizonState Read(ref ByteReader reader)
    {
        var state = new HorizonState(reader.U64(), reader.U64());
        if (state.OfAbsent > Ballot.RoundMax)
        {
            reader.Bad();
        }
        return state;
    }

    public void Write(ByteWriter writer)
    {
        writer.U64(Own);
        writer.U64(Common);
    }

    /// <summary>Returns the higher value of each field.</summary>
    public HorizonState Max(in HorizonState other) => new(Math.Max(Own, other.Own), Math.Max(Common, other.Common));
}
