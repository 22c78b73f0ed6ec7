using Synod.Paxos;

namespace Synod.Registers.Contents;

/// <summary>What a register stores about a recent change.</summary>
internal enum KeptStatus : byte
{
    /// <summary>The change happened. If it is proposed again, it gets the same outcome.</summary>
    Done,

    /// <summary>
    /// The change happened. Its outcome was removed because the outcomes of a register have a size limit.
    /// </summary>
    OutcomeRemoved,

    /// <summary>
    /// The change wrote nothing, and never will under this number. Its node can make it again under a new number.
    /// </summary>
    NotDone,
}

/// <summary>A recent change, as the register stores it.</summary>
/// <param name="Id">The change.</param>
/// <param name="Status">What happened to it.</param>
/// <param name="Outcome">Its outcome, if the status is <see cref="KeptStatus.Done"/>.</param>
internal readonly record struct KeptChange(ChangeId Id, KeptStatus Status, ReadOnlyMemory<byte> Outcome);

/// <summary>Identifies a change of one register.</summary>
/// <param name="Node">The node whose client made it.</param>
/// <param name="Incarnation">The incarnation of that node's storage.</param>
/// <param name="Sequence">Grows with each change of the node, also after a restart.</param>
internal readonly record struct ChangeId(NodeId Node, uint Incarnation, ulong Sequence)
{
    /// <summary>Whether both come from the same incarnation of the same node.</summary>
    public bool HasSameOrigin(in ChangeId other) => Node == other.Node && Incarnation == other.Incarnation;
}
