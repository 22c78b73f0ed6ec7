namespace Synod.Paxos.Registers;

/// <summary>
/// The decisions that let a majority remove a tombstone without an absent voter. An acceptor with a <i>horizon</i>
/// counts as having accepted a tombstone in that round, in every register that it lacks.
/// </summary>
/// <remarks>See docs/internals/algorithms/horizons.md.</remarks>
internal static class HorizonRule
{
    /// <summary>The horizon that a promise adds to phase 1. An acceptor that holds the register adds none.</summary>
    public static ulong OfPromise(Ballot accepted, ulong horizon) => accepted.IsNone ? horizon : 0;

    /// <summary>Whether a value counts as deleted, although no tombstone above it was found.</summary>
    /// <param name="accepted">The ballot of the value.</param>
    /// <param name="horizon">The highest horizon that the promises have added.</param>
    public static bool IsDead(Ballot accepted, ulong horizon) => !accepted.IsNone && accepted.Round <= horizon;

    /// <summary>
    /// Whether an acceptor refuses a conditional Accept, because its proposer has missed a deletion. The ordinary
    /// condition holds in that case, because the acceptor has no newer value.
    /// </summary>
    public static bool RefusesBasis(Ballot basis, Ballot accepted, ulong horizon) =>
        IsDead(basis, OfPromise(accepted, horizon));

    /// <summary>
    /// Whether a pass must fetch a register that a peer has listed. Otherwise the horizon of the pass could hide a
    /// chosen value.
    /// </summary>
    /// <param name="own">What the acceptor of the pass has accepted.</param>
    /// <param name="listed">The highest ballot in the lists of a quorum.</param>
    /// <param name="isNeeded">False for a tombstone that an acceptor without the register can do without.</param>
    public static bool MustFetch(Ballot own, Ballot listed, bool isNeeded) => own < listed && (isNeeded || !own.IsNone);

    /// <summary>Whether a voter can remove a tombstone, and still hide all older values.</summary>
    public static bool Covers(ulong horizon, Ballot tombstone) => horizon >= tombstone.Round;

    /// <summary>
    /// The voters that a removal need not ask; null if it must ask all. The tombstone must be chosen, and every later
    /// quorum must include an acceptor whose horizon replaces it.
    /// </summary>
    /// <param name="configuration">The voters.</param>
    /// <param name="covering">The voters that answer, and whose horizons cover the tombstone.</param>
    public static MemberSet? SkippedBeside(Configuration configuration, MemberSet covering) =>
        configuration.Quorums.IsPhase2Quorum(covering) && configuration.Quorums.IsPhase1Quorum(covering)
            ? covering.ComplementIn(MemberSet.First(configuration.Voters.Count))
            : null;
}
