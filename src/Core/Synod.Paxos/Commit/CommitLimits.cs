namespace Synod.Paxos.Commit;

/// <summary>Limits on the memory of a <see cref="CommitAcceptor"/>.</summary>
public sealed record CommitLimits
{
    /// <summary>
    /// How many nodes may begin transactions. Messages about transactions of further nodes are not answered.
    /// </summary>
    public int InitiatorsMax { get; init; } = MemberSet.MembersMax;

    /// <summary>
    /// How far an initiator's transactions may be ahead of its oldest unfinished one. Messages about later ones are not
    /// answered.
    /// </summary>
    public int WindowTransactions { get; init; } = 2048;

    /// <summary>
    /// How many outcomes of finished transactions are kept per initiator, to answer late messages. Must be below
    /// <see cref="WindowTransactions"/>.
    /// </summary>
    public int FinishedMax { get; init; } = 1000;
}
