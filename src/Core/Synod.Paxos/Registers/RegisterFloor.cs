namespace Synod.Paxos.Registers;

/// <summary>
/// One promise of an acceptor for all registers that it does not hold: it refuses every ballot up to a round. With it
/// an acceptor can remove deleted registers and old promises. Without it a late message could bring a deleted value
/// back.
/// </summary>
/// <remarks>
/// The raised floor must be on disk before the removal, or in the same record. It never falls. A node that replaces a
/// lost one takes over the highest floor of the others.
/// </remarks>
/// <param name="Round">The highest round that is refused.</param>
public readonly record struct RegisterFloor(ulong Round)
{
    /// <summary>The state of every register that the acceptor does not hold.</summary>
    public RegisterState Absent => Round == 0
        ? default
        : new RegisterState(new Ballot(Round, new NodeId(uint.MaxValue), uint.MaxValue), Ballot.None, null);

    /// <summary>This floor, raised to a round if it is lower.</summary>
    /// <param name="round">The result is at least this round.</param>
    public RegisterFloor AtLeast(ulong round) => round > Round ? new RegisterFloor(round) : this;

    /// <summary>
    /// Whether the acceptor can remove a register in which it has never accepted a value. This is safe at any time,
    /// because the floor keeps the promise.
    /// </summary>
    /// <param name="state">What the acceptor holds.</param>
    /// <param name="next">The floor with which it can remove the register.</param>
    public bool TryForget(in RegisterState state, out RegisterFloor next)
    {
        next = state.AcceptedBallot.IsNone ? AtLeast(state.Promised.Round) : this;
        return state.AcceptedBallot.IsNone;
    }

    /// <summary>
    /// Whether the acceptor can remove a deleted register. It must still hold exactly the collected tombstone: a later
    /// change can have replaced it.
    /// </summary>
    /// <param name="state">What the acceptor holds.</param>
    /// <param name="collect">The request of a <see cref="TombstoneCollection"/>.</param>
    /// <param name="next">The floor with which it can remove the register.</param>
    public bool TryCollect(in RegisterState state, in Collect collect, out RegisterFloor next)
    {
        Check.That(!collect.Tombstone.IsNone);
        next = this;
        if (state.AcceptedBallot != collect.Tombstone)
        {
            return false;
        }
        // The floor covers the promise and not only the accepted ballot. Otherwise a lower ballot could now succeed,
        // and the proposer with the promised one would overwrite a value that it has not seen.
        next = AtLeast(Math.Max(state.Promised.Round, collect.Floor));
        return true;
    }
}
