namespace Synod.Registers.Membership;

/// <summary>What a node must remember about the changes of its members. No number ever falls.</summary>
/// <param name="Adopted">
/// The number of the newest configuration in which the node has taken part. It never answers messages of an older one.
/// </param>
/// <param name="RefusedUpTo">The acceptor refuses every ballot up to this round, in all registers.</param>
/// <param name="Rewritten">
/// The newest configuration under which all registers were written. From then on only its members are asked.
/// </param>
internal readonly record struct MembershipState(ulong Adopted, ulong RefusedUpTo, ulong Rewritten)
{
    /// <summary>Returns the higher value of each field.</summary>
    public MembershipState Max(in MembershipState other) => new(
        Math.Max(Adopted, other.Adopted), Math.Max(RefusedUpTo, other.RefusedUpTo),
        Math.Max(Rewritten, other.Rewritten));
}
