using Synod.Paxos;

namespace Synod.Registers.Expiry;

/// <summary>
/// The ballot identifies a time to live, because it has only one value. Competing proposals can share a version, and
/// two attempts of one change can set different times.
/// </summary>
internal static class ExpiryStamp
{
    /// <summary>Marks the stamp of a restarted time to live.</summary>
    public const ulong RestartedFlag = 1UL << 63;

    /// <summary>The lowest bits, which name the proposer.</summary>
    public const int ProposerBits = 16;

    public static ulong Of(Ballot ballot) =>
        (ballot.Round << ProposerBits) | ((ballot.Incarnation & 0xFF) << 8) | (ballot.Node.Number & 0xFF);

    /// <summary>Whether the proposal with this ballot has set the time to live.</summary>
    public static bool IsOf(ulong stamp, Ballot ballot) => (stamp | RestartedFlag) == (Of(ballot) | RestartedFlag);
}
