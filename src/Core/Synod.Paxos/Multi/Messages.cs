namespace Synod.Paxos.Multi;

/// <summary>The sender of a message, as verified by the connection's handshake.</summary>
/// <param name="Node">The sender.</param>
/// <param name="Incarnation">The sender's incarnation; 0 if it is not a member of its own configuration.</param>
/// <param name="Configuration">The number of the sender's configuration.</param>
public readonly record struct Sender(NodeId Node, uint Incarnation, ulong Configuration);

/// <summary>The kinds of message; the numbers are on the wire.</summary>
public enum MessageKind : byte
{
    /// <summary><see cref="Multi.Prepare"/>.</summary>
    Prepare = 1,

    /// <summary><see cref="Multi.Promise"/>.</summary>
    Promise = 2,

    /// <summary><see cref="Multi.Nack"/>.</summary>
    Nack = 3,

    /// <summary><see cref="Multi.Accept"/>.</summary>
    Accept = 4,

    /// <summary><see cref="Multi.Accepted"/>.</summary>
    Accepted = 5,

    /// <summary><see cref="Multi.Chosen"/>.</summary>
    Chosen = 6,

    /// <summary><see cref="Multi.Heartbeat"/>.</summary>
    Heartbeat = 7,

    /// <summary><see cref="Multi.CatchUp"/>.</summary>
    CatchUp = 8,

    /// <summary><see cref="Multi.Learn"/>.</summary>
    Learn = 9,

    /// <summary><see cref="Multi.Confirm"/>.</summary>
    Confirm = 10,

    /// <summary><see cref="Multi.Confirmed"/>.</summary>
    Confirmed = 11,

    /// <summary><see cref="Multi.ReadIndex"/>.</summary>
    ReadIndex = 12,

    /// <summary><see cref="Multi.ReadIndexed"/>.</summary>
    ReadIndexed = 13,

    /// <summary><see cref="Multi.Forward"/>.</summary>
    Forward = 14,

    /// <summary><see cref="Multi.TransferLeadership"/>.</summary>
    TransferLeadership = 17,
}

/// <summary>
/// Phase 1a for all slots from <paramref name="From"/> on (Lamport 2001, §3): one promise covers the whole log. Sent
/// again with a higher <paramref name="From"/> to fetch the next page of the same promise.
/// </summary>
/// <param name="Ballot">The sender's own ballot, durable at the sender as its own promise before this leaves.</param>
/// <param name="From">The first slot that the sender does not know to be chosen, or the start of the next page.</param>
public readonly record struct Prepare(Ballot Ballot, Slot From);

/// <summary>One accepted decree within a <see cref="Promise"/>.</summary>
/// <param name="Slot">The slot.</param>
/// <param name="Ballot">
/// The ballot under which it was accepted; <see cref="Ballot.None"/> if it was learned from a peer.
/// </param>
/// <param name="Decree">The decree.</param>
/// <param name="Chosen">Whether the acceptor knows it to be chosen.</param>
public readonly record struct AcceptedEntry(Slot Slot, Ballot Ballot, Decree Decree, bool Chosen);

/// <summary>
/// One page of phase 1b. The acceptor will accept nothing below <paramref name="Ballot"/>. The page reports what it has
/// accepted in slots <paramref name="From"/> to <paramref name="Through"/>. It leaves out slots up to
/// <paramref name="ChosenUpTo"/>: they are chosen, so a leader must not propose there, and catch-up delivers them.
/// </summary>
/// <param name="Ballot">The ballot of the Prepare.</param>
/// <param name="From">The first slot of the page, as requested.</param>
/// <param name="Through">The last slot of the page.</param>
/// <param name="Last">Whether this is the last page: nothing is accepted above <paramref name="Through"/>.</param>
/// <param name="ChosenUpTo">The acceptor's chosen prefix.</param>
/// <param name="Entries">The accepted decrees, in slot order.</param>
public readonly record struct Promise(
    Ballot Ballot, Slot From, Slot Through, bool Last, Slot ChosenUpTo, IReadOnlyList<AcceptedEntry> Entries);

/// <summary>A Prepare or Accept was refused. It is only a hint, so it need not wait for the disk.</summary>
/// <param name="Asked">The refused ballot.</param>
/// <param name="Promised">The higher ballot that the acceptor has promised.</param>
public readonly record struct Nack(Ballot Asked, Ballot Promised);

/// <summary>Phase 2a for one slot.</summary>
/// <param name="Ballot">The leader's ballot; phase 1 is complete for it.</param>
/// <param name="Slot">The slot.</param>
/// <param name="Decree">The only decree that is ever proposed in this slot under this ballot.</param>
/// <param name="ChosenUpTo">The leader's chosen prefix; see <see cref="Chosen"/>.</param>
public readonly record struct Accept(Ballot Ballot, Slot Slot, Decree Decree, Slot ChosenUpTo);

/// <summary>Phase 2b for a run of slots: each acceptance is durable.</summary>
/// <param name="Ballot">The ballot of the Accepts.</param>
/// <param name="First">The first slot.</param>
/// <param name="Last">The last slot.</param>
public readonly record struct Accepted(Ballot Ballot, Slot First, Slot Last);

/// <summary>
/// All slots up to <paramref name="UpTo"/> are chosen. The message has no values, so it proves a receiver's decree as
/// chosen only if the receiver accepted it under exactly <paramref name="Ballot"/>. The receiver must request the other
/// decrees.
/// </summary>
/// <param name="Ballot">The leader's ballot.</param>
/// <param name="UpTo">The last slot of the chosen prefix.</param>
public readonly record struct Chosen(Ballot Ballot, Slot UpTo);

/// <summary>
/// Connectivity and leadership, sent to every peer regularly, and at once after a change (after the ballot leader
/// election of Ng, Haridi, Carbone 2023, "Omni-Paxos", §5: a leader must be connected to a quorum, not only be alive).
/// </summary>
/// <param name="SentAt">The sender's clock in nanoseconds. The receiver returns it as the echo.</param>
/// <param name="Echo">
/// The last <paramref name="SentAt"/> that the sender got from the receiver; 0 if none since the link came up.
/// </param>
/// <param name="EchoDelay">How long the sender has held that echo, in nanoseconds.</param>
/// <param name="Promised">The highest ballot the sender has promised.</param>
/// <param name="Leader">
/// The ballot of the leader: the sender itself, or a node that it hears; none without a leader.
/// </param>
/// <param name="QuorumConnected">
/// Whether the sender is connected to a quorum. A learner, which is never electable, says so only while its disk works.
/// </param>
/// <param name="Electable">Whether the sender may be elected; false while its disk or state machine is stalled.</param>
/// <param name="ChosenUpTo">The sender's chosen prefix.</param>
public readonly record struct Heartbeat(
    long SentAt, long Echo, long EchoDelay, Ballot Promised, Ballot Leader, bool QuorumConnected, bool Electable,
    Slot ChosenUpTo);

/// <summary>A request for chosen decrees.</summary>
/// <param name="First">The first slot.</param>
/// <param name="Last">The last slot.</param>
public readonly record struct CatchUp(Slot First, Slot Last);

/// <summary>A chosen decree.</summary>
/// <param name="Slot">The slot.</param>
/// <param name="Decree">The chosen decree.</param>
/// <param name="EndsAnswer">
/// Whether this is the last decree of the answer to one <see cref="CatchUp"/>. The receiver may then send the next
/// request.
/// </param>
public readonly record struct Learn(Slot Slot, Decree Decree, bool EndsAnswer = false);

/// <summary>A leader asks whether the receiver has promised a higher ballot, for a round of reads.</summary>
/// <param name="Ballot">The leader's ballot.</param>
/// <param name="Round">The round of reads.</param>
public readonly record struct Confirm(Ballot Ballot, ulong Round);

/// <summary>The sender has promised nothing above the leader's ballot; answers a <see cref="Confirm"/>.</summary>
/// <param name="Ballot">The leader's ballot.</param>
/// <param name="Round">The round of the <see cref="Confirm"/>.</param>
public readonly record struct Confirmed(Ballot Ballot, ulong Round);

/// <summary>
/// A follower asks how far it must apply before it may serve the reads that wait. It asks the leader, or a peer that
/// hears the leader. That peer relays the question once.
/// </summary>
/// <param name="Request">The follower's number for this batch of reads.</param>
/// <param name="Ballot">
/// The leader's ballot, if the sender hears the leader. The sender has promised nothing higher, so the question is also
/// its confirmation. None in a question that a third node relays: it confirms nothing.
/// </param>
/// <param name="Asker">The node whose reads wait: the sender, or the node whose question the sender relays.</param>
public readonly record struct ReadIndex(ulong Request, Ballot Ballot, NodeId Asker);

/// <summary>
/// The leader's answer: the reads may be served once all slots up to <paramref name="Index"/> are applied.
/// </summary>
/// <param name="Request">The number of the batch.</param>
/// <param name="Index">The leader's chosen prefix when the question arrived.</param>
/// <param name="Asker">
/// The node whose reads wait: the receiver, or the node to which the receiver relays the answer.
/// </param>
public readonly record struct ReadIndexed(ulong Request, Slot Index, NodeId Asker);

/// <summary>
/// A client's command that a follower sends to the leader. There is no answer: the follower sees the chosen decree in
/// its own log.
/// </summary>
/// <param name="Command">The command's bytes.</param>
public readonly record struct Forward(Value Command);

/// <summary>The leader asks the receiver to lead.</summary>
/// <param name="Ballot">The leader's ballot.</param>
public readonly record struct TransferLeadership(Ballot Ballot);
