using Synod.Contracts;
using Synod.Paxos;
using Synod.Registers.Storage;
using Synod.Storage.Journals;

namespace Synod.Registers;

/// <summary>
/// What a node with registers gets from its host: limits, links to peers, and callbacks that wake its actors.
/// </summary>
/// <param name="Self">This node.</param>
/// <param name="Journal">Limits of the journal.</param>
/// <param name="Peers">The links to the other members.</param>
/// <param name="Seed">A random number that is different for each node and each start.</param>
/// <param name="WakeCore">Wakes the core actor.</param>
/// <param name="WakeJournal">Wakes the journal actor.</param>
internal sealed record RegisterEnvironment(
    NodeId Self, JournalOptions Journal, IPeers Peers, ulong Seed, Action WakeCore, Action WakeJournal)
{
    /// <summary>When checkpoints are taken.</summary>
    public CheckpointOptions Checkpoints { get; init; } = new();

    /// <summary>
    /// The node proposes only above this round. So versions and fencing tokens continue above those of an earlier
    /// cluster. It is asked when the node first votes, because an empty node knows nothing at its start.
    /// </summary>
    public Func<ulong> RoundMin { get; init; } = static () => 0;

    /// <summary>
    /// Wakes the core actor for a client's request. It may wait briefly, so that the core takes several requests in one
    /// turn.
    /// </summary>
    public Action WakeRequests { get; init; } = WakeCore;

    /// <summary>
    /// Reads the clock of the turns. A host with threads must set it, because input can arrive while a turn is delayed.
    /// A time to live would then count from before its request.
    /// </summary>
    public Func<Instant>? Clock { get; init; }

    /// <summary>Whether all members know the messages of format 9 (decision 0126).</summary>
    public Func<bool> IsGateOpen { get; init; } = static () => true;

    /// <summary>Whether these registers take transactions. Any thread may call it.</summary>
    public Func<bool> AllowsTransactions { get; init; } = static () => true;

    /// <summary>See <see cref="IRegisterNode.ConfirmOlderMember"/>. Any thread may call it.</summary>
    public Action<Action<bool>> ConfirmOlderMember { get; init; } = static ended => ended(false);

    /// <summary>Lets the time of a stop count for times to live; null if only running time counts.</summary>
    internal Expiry.ExpiryDates? Dates { get; init; }

    /// <summary>Whether that clock may have stopped since the last call, as in a suspended machine.</summary>
    public Func<bool> HasClockStopped { get; init; } = static () => false;
}
