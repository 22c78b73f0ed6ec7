using Synod.Contracts;
using Synod.Paxos;
using Synod.Registers.Contents;
using Synod.Registers.Core;
using Synod.Registers.Requests;

namespace Synod.Registers.Changes;

/// <summary>The status of a change in a round. The numbers are part of the wire format and are never reused.</summary>
internal enum ChangeStatus : byte
{
    /// <summary>It waits for a round.</summary>
    Waiting = 0,

    /// <summary>It happened, now or in an earlier attempt, or it changes nothing.</summary>
    Done = 1,

    /// <summary>It did not happen: the new content would exceed a limit.</summary>
    TooLarge = 2,

    /// <summary>It did not happen: the change function threw an exception.</summary>
    Failed = 3,

    /// <summary>
    /// It did not happen and never will. Either a later change of the same node has happened, or an earlier attempt
    /// wrote nothing. Its node can make it again as a new change.
    /// </summary>
    Overtaken = 4,

    /// <summary>
    /// The node that forwarded the change must propose it itself, and it may have happened. The receiver has no room,
    /// cannot interpret it, or finds no earlier change of that node in the register.
    /// </summary>
    Declined = 5,

    /// <summary>It can have happened in an earlier attempt, and its outcome is no longer stored.</summary>
    OutcomeRemoved = 6,

    /// <summary>
    /// It did not happen: a transaction holds the register, and the outcome names it. An empty outcome means that an
    /// older request is first, and a single zero that the proposer does not know the time of day yet.
    /// </summary>
    Blocked = 7,
}

/// <summary>What a peer waits for in the queue of a key, other than the outcome of a change.</summary>
internal enum PeerWish : byte
{
    None,

    /// <summary>A round of its own.</summary>
    Turn,

    /// <summary>For a read: the ballot that the next round chooses.</summary>
    Ballot,

    /// <summary>That ballot with its value.</summary>
    Value,
}

/// <summary>An entry of a key's queue: a change, a read, an expiry, or the turn of another node.</summary>
internal struct PendingChange
{
    /// <summary>The request; null for a forwarded change, and for a round that only makes all acceptors equal.</summary>
    public RegisterRequest? Request;

    /// <summary>What the node of <see cref="Id"/> waits for.</summary>
    public PeerWish Wish;

    /// <summary>See <see cref="RegisterRequest.Arrival"/>; on the clock of this node.</summary>
    public Instant Arrival;

    /// <summary>The bytes of the change.</summary>
    public ReadOnlyMemory<byte> Change;

    /// <summary>Whether these bytes are a step of a transaction.</summary>
    public bool IsStep;

    /// <summary>The id of the change. The sequence is 0 for any other entry.</summary>
    public ChangeId Id;

    /// <summary>
    /// The node that made the change no longer needs the outcomes of its changes below this sequence.
    /// </summary>
    public ulong ForgetBelow;

    /// <summary>The ticket to which the outcome of a forwarded change is sent.</summary>
    public ulong OriginTicket;

    /// <summary>When the request times out.</summary>
    public Instant Deadline;

    /// <summary>What <see cref="LongTransfers"/> has added to the deadline.</summary>
    public TimeSpan ProlongedBy;

    /// <summary>
    /// Whether the change was forwarded. That happens once for each number; after that, this node proposes it.
    /// </summary>
    public bool WasForwarded;

    /// <summary>Whether the change was forwarded, and the other node has not answered yet.</summary>
    public bool AwaitsOutcome;

    /// <summary>Whether it arrived before the Prepare of the current round was sent.</summary>
    public bool PrecedesPrepare;

    /// <summary>Whether the change was proposed, here or elsewhere, so that it can still happen.</summary>
    public bool MayHaveHappened;

    /// <summary>The lowest round in which it can have happened; null if it has not left this node.</summary>
    public ulong? FirstRound;

    /// <summary>The <see cref="Deletion.Horizons.Rises"/> when this node's client made the change.</summary>
    public long RisesBefore;

    /// <summary>Whether the current round cannot tell if the content has ended while this node was stopped.</summary>
    public bool AwaitsTimeOfDay;

    /// <summary>The result in the current round.</summary>
    public ChangeStatus Status;

    /// <summary>The outcome in the current round.</summary>
    public ReadOnlyMemory<byte> Outcome;

    /// <inheritdoc cref="RegisterRequest.IsRepair"/>
    public readonly bool IsRepair => Request is { IsRepair: true };

    /// <summary>The lane whose delays count for its deadline.</summary>
    public readonly PeerLane Lane => IsRepair ? RepairRound.OwnLane : PeerLane.Data;

    /// <summary>Whether this is a change, and not a read or an expiry.</summary>
    public readonly bool IsChange => Id.Sequence != 0;

    /// <summary>
    /// Whether a client of this node made the change, and the current round shows that a later one has overtaken it.
    /// </summary>
    public readonly bool IsOvertakenOwn => IsChange && Request is not null && Status == ChangeStatus.Overtaken;

    /// <summary>
    /// Makes it a new change, because a chosen value has overtaken it. It can be forwarded again: on a busy key, the
    /// owner would outbid nearly every round of this node.
    /// </summary>
    public void Renumber(BallotSource ballots)
    {
        Id = Id with { Sequence = ballots.Next().Round };
        FirstRound = null;
        MayHaveHappened = false;
        WasForwarded = false;
        AwaitsOutcome = false;
    }
}
