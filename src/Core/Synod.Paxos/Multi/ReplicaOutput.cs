namespace Synod.Paxos.Multi;

/// <summary>The kind of a journal record. The numbers are on disk.</summary>
public enum StateRecordKind : byte
{
    /// <summary>A promise for <see cref="StateRecord.Ballot"/>.</summary>
    Promised = 1,

    /// <summary>An acceptance in <see cref="StateRecord.Slot"/>; also a promise of its ballot.</summary>
    Accepted = 2,

    /// <summary>A decree learned as chosen from a peer.</summary>
    Learned = 3,

    /// <summary>
    /// All slots up to <see cref="StateRecord.Slot"/> are chosen, with the decrees in the records before this one.
    /// </summary>
    ChosenUpTo = 4,

    /// <summary>
    /// All slots up to <see cref="StateRecord.Slot"/> are chosen, and a snapshot holds their result. The records before
    /// this one may hold decrees for these slots that were never chosen.
    /// </summary>
    Jumped = 5,
}

/// <summary>One change of durable state.</summary>
/// <param name="Kind">The kind; it decides which of the other fields are used.</param>
/// <param name="Ballot">The ballot promised or accepted.</param>
/// <param name="Slot">The slot.</param>
/// <param name="Decree">The decree accepted or learned.</param>
public readonly record struct StateRecord(StateRecordKind Kind, Ballot Ballot, Slot Slot, Decree Decree);

/// <summary>A message to send. The message itself is in the list of its kind, at <paramref name="Index"/>.</summary>
/// <param name="To">The receiver.</param>
/// <param name="Kind">The kind, which names the list.</param>
/// <param name="Index">The place in that list.</param>
/// <param name="AfterRecord">The message may leave only when this record is durable; 0 means at once.</param>
public readonly record struct Outgoing(NodeId To, MessageKind Kind, int Index, ulong AfterRecord);

/// <summary>A decree to apply, in slot order without gaps.</summary>
/// <param name="Slot">The slot.</param>
/// <param name="Decree">The decree.</param>
public readonly record struct LearnedDecree(Slot Slot, Decree Decree);

/// <summary>The condition under which a batch of reads may be served.</summary>
/// <param name="Request">The host's number for the batch.</param>
/// <param name="Index">The reads may be served once all slots up to here are applied.</param>
/// <param name="ValidUntil">
/// The reads must be answered before this instant; <see cref="Instant.Never"/> without a leader lease.
/// </param>
public readonly record struct ReadReady(ulong Request, Slot Index, Instant ValidUntil);

/// <summary>
/// A peer requests chosen decrees that are no longer in memory. The host must read them from the journal and send them.
/// </summary>
/// <param name="To">The peer.</param>
/// <param name="First">First slot.</param>
/// <param name="Last">The last slot; it is chosen.</param>
public readonly record struct JournalRead(NodeId To, Slot First, Slot Last);

/// <summary>The kind of an event that an operator may want to know.</summary>
public enum ReplicaEventKind
{
    /// <summary>This node campaigns under the ballot.</summary>
    CampaignStarted,

    /// <summary>This node leads: phase 1 is complete.</summary>
    LeadershipTaken,

    /// <summary>This node stepped down because a higher ballot exists.</summary>
    LeadershipLostToHigherBallot,

    /// <summary>This node stepped down because it is not connected to a quorum.</summary>
    LeadershipLostWithoutQuorum,

    /// <summary>
    /// This node stepped down because nothing was chosen for three election timeouts although commands were open.
    /// </summary>
    LeadershipTransferred,

    /// <summary>This node follows the leader of the ballot.</summary>
    FollowingLeader,

    /// <summary>This node knows no live leader.</summary>
    LeaderLost,

    /// <summary>
    /// A message was dropped: its sender is not a member or has another incarnation, or its ballot, slot or decree is
    /// impossible.
    /// </summary>
    InvalidMessageDropped,

    /// <summary>
    /// A peer reported chosen slots that no connected member delivers. Its reports are ignored until it delivers a
    /// decree. The event has no node if that peer is no longer connected.
    /// </summary>
    ChosenReportForgotten,

    /// <summary>
    /// A peer sent another decree than this node has, for a chosen slot or under the same ballot. One of the two
    /// members is faulty. The message was dropped.
    /// </summary>
    DecreeContradicted,

    /// <summary>This node stepped down because its configuration has ended. The next one elects a leader.</summary>
    LeadershipEndedWithConfiguration,
}

/// <summary>An event for the host's log and metrics.</summary>
/// <param name="Kind">The kind.</param>
/// <param name="Ballot">The ballot that it concerns.</param>
/// <param name="Node">The node that it concerns.</param>
public readonly record struct ReplicaEvent(ReplicaEventKind Kind, Ballot Ballot, NodeId Node);

/// <summary>
/// The effects of one turn, which the host must carry out. The caller owns this object: it passes it to the steps of a
/// turn, carries out its content and clears it. The lists are reused, so a turn allocates nothing once they have grown.
/// </summary>
public sealed class ReplicaOutput
{
    private Ballot _acceptedUnder;
    private bool _isAcceptedUnderSeveral;

    /// <summary>
    /// Records to persist in this order, with consecutive numbers ending at <see cref="LastRecord"/>.
    /// </summary>
    public List<StateRecord> Records { get; } = [];

    /// <summary>The number of the last record of all turns so far.</summary>
    public ulong LastRecord { get; private set; }

    /// <summary>The messages to send, in order.</summary>
    public List<Outgoing> Outgoing { get; } = [];

    /// <summary>The Prepares of <see cref="Outgoing"/>.</summary>
    public List<Prepare> Prepares { get; } = [];

    /// <summary>The Promises.</summary>
    public List<Promise> Promises { get; } = [];

    /// <summary>The Nacks.</summary>
    public List<Nack> Nacks { get; } = [];

    /// <summary>The Accepts.</summary>
    public List<Accept> Accepts { get; } = [];

    /// <summary>The Accepteds.</summary>
    public List<Accepted> Accepteds { get; } = [];

    /// <summary>The Chosens.</summary>
    public List<Chosen> Chosens { get; } = [];

    /// <summary>The Heartbeats.</summary>
    public List<Heartbeat> Heartbeats { get; } = [];

    /// <summary>
    /// Peers on long links whose heartbeats are late. A host with a second connection to such a peer should send the
    /// turn's heartbeat on both, because TCP can need longer than an election timeout to repeat a lost packet.
    /// </summary>
    public List<NodeId> LatePeers { get; } = [];

    /// <summary>The CatchUps.</summary>
    public List<CatchUp> CatchUps { get; } = [];

    /// <summary>The Learns.</summary>
    public List<Learn> Learns { get; } = [];

    /// <summary>The Confirms.</summary>
    public List<Confirm> Confirms { get; } = [];

    /// <summary>The Confirmeds.</summary>
    public List<Confirmed> Confirmeds { get; } = [];

    /// <summary>The ReadIndexes.</summary>
    public List<ReadIndex> ReadIndexes { get; } = [];

    /// <summary>The ReadIndexeds.</summary>
    public List<ReadIndexed> ReadIndexeds { get; } = [];

    /// <summary>The LeadershipTransfers.</summary>
    public List<TransferLeadership> LeadershipTransfers { get; } = [];

    /// <summary>The Forwards.</summary>
    public List<Forward> Forwards { get; } = [];

    /// <summary>Decrees to apply.</summary>
    public List<LearnedDecree> Decrees { get; } = [];

    /// <summary>
    /// Statements of leaders that prove decrees of this turn as chosen. Until the next record is written, no record
    /// proves this. A host that stores the last statements can recover those decrees after a crash of its process. See
    /// <see cref="Replica.RecoverChosen"/>.
    /// </summary>
    public List<Chosen> ChosenStatements { get; } = [];

    /// <summary>Reads that may be served.</summary>
    public List<ReadReady> Reads { get; } = [];

    /// <summary>Requests of peers for decrees that the host must read from the journal.</summary>
    public List<JournalRead> JournalReads { get; } = [];

    /// <summary>Events for the host's log and metrics.</summary>
    public List<ReplicaEvent> Events { get; } = [];

    /// <summary>Continues the numbering of records after the last one of an existing journal.</summary>
    public void ContinueAfter(ulong lastRecord)
    {
        Check.That(Records.Count == 0 && lastRecord >= LastRecord);
        LastRecord = lastRecord;
    }

    /// <summary>Clears all lists. The numbering of records continues.</summary>
    public void Clear()
    {
        Records.Clear();
        Outgoing.Clear();
        Prepares.Clear();
        Promises.Clear();
        Nacks.Clear();
        Accepts.Clear();
        Accepteds.Clear();
        Chosens.Clear();
        Heartbeats.Clear();
        LatePeers.Clear();
        CatchUps.Clear();
        Learns.Clear();
        Confirms.Clear();
        Confirmeds.Clear();
        ReadIndexes.Clear();
        ReadIndexeds.Clear();
        Forwards.Clear();
        LeadershipTransfers.Clear();
        Decrees.Clear();
        ChosenStatements.Clear();
        (_acceptedUnder, _isAcceptedUnderSeveral) = (Ballot.None, false);
        Reads.Clear();
        JournalReads.Clear();
        Events.Clear();
    }

    /// <summary>Adds a chosen decree for the host to apply.</summary>
    /// <param name="decree">The decree and its slot.</param>
    /// <param name="acceptedUnder">
    /// The ballot under which this node accepted it; none if a record proves it as chosen.
    /// </param>
    internal void Add(in LearnedDecree decree, Ballot acceptedUnder)
    {
        Decrees.Add(decree);
        if (!acceptedUnder.IsNone)
        {
            _isAcceptedUnderSeveral |= !_acceptedUnder.IsNone && _acceptedUnder != acceptedUnder;
            _acceptedUnder = acceptedUnder;
        }
    }

    /// <summary>
    /// Whether the last statement of a leader proves after a restart that all decrees of this turn are chosen. It
    /// proves only decrees that were accepted under its own ballot.
    /// </summary>
    internal bool StatementProvesDecrees(Slot chosenUpTo) =>
        ChosenStatements.Count > 0 && ChosenStatements[^1].UpTo >= chosenUpTo && !_isAcceptedUnderSeveral &&
        (_acceptedUnder.IsNone || _acceptedUnder == ChosenStatements[^1].Ballot);

    /// <summary>Sends a chosen decree that the host has read from the journal for a peer.</summary>
    public void SendLearned(NodeId to, in Learn message) => Send(to, message);

    /// <summary>
    /// Adds a leader's statement of its chosen prefix. It replaces the last one if the ballot is the same.
    /// </summary>
    internal void StateChosen(Ballot ballot, Slot upTo)
    {
        if (ChosenStatements.Count > 0 && ChosenStatements[^1].Ballot == ballot)
        {
            ChosenStatements.RemoveAt(ChosenStatements.Count - 1);
        }
        ChosenStatements.Add(new Chosen(ballot, upTo));
    }

    internal ulong Persist(in StateRecord record)
    {
        Records.Add(record);
        LastRecord = checked(LastRecord + 1);
        return LastRecord;
    }

    internal void Send(NodeId to, in Prepare m, ulong after) => Add(to, MessageKind.Prepare, Prepares, m, after);

    internal void Send(NodeId to, in Promise m, ulong after) => Add(to, MessageKind.Promise, Promises, m, after);

    internal void Send(NodeId to, in Nack m) => Add(to, MessageKind.Nack, Nacks, m, 0);

    internal void Send(NodeId to, in Accept m) => Add(to, MessageKind.Accept, Accepts, m, 0);

    internal void Send(NodeId to, in Chosen m) => Add(to, MessageKind.Chosen, Chosens, m, 0);

    internal void Send(NodeId to, in Heartbeat m) => Add(to, MessageKind.Heartbeat, Heartbeats, m, 0);

    internal void Send(NodeId to, in CatchUp m) => Add(to, MessageKind.CatchUp, CatchUps, m, 0);

    internal void Send(NodeId to, in Learn m) => Add(to, MessageKind.Learn, Learns, m, 0);

    internal void Send(NodeId to, in Confirm m) => Add(to, MessageKind.Confirm, Confirms, m, 0);

    internal void Send(NodeId to, in Confirmed m) => Add(to, MessageKind.Confirmed, Confirmeds, m, 0);

    internal void Send(NodeId to, in ReadIndex m) => Add(to, MessageKind.ReadIndex, ReadIndexes, m, 0);

    internal void Send(NodeId to, in ReadIndexed m) => Add(to, MessageKind.ReadIndexed, ReadIndexeds, m, 0);

    internal void Send(NodeId to, in Forward m) => Add(to, MessageKind.Forward, Forwards, m, 0);

    internal void Send(NodeId to, in TransferLeadership m) =>
        Add(to, MessageKind.TransferLeadership, LeadershipTransfers, m, 0);

    /// <summary>
    /// Sends an answer for one slot. Answers for consecutive slots are merged into one message, which waits for the
    /// last record.
    /// </summary>
    internal void SendAccepted(NodeId to, Ballot ballot, Slot slot, ulong after)
    {
        if (Outgoing.Count > 0)
        {
            var last = Outgoing[^1];
            if (last.To == to && last.Kind == MessageKind.Accepted)
            {
                var run = Accepteds[last.Index];
                if (run.Ballot == ballot && run.Last.Next == slot)
                {
                    Accepteds[last.Index] = run with { Last = slot };
                    Outgoing[^1] = last with { AfterRecord = Math.Max(last.AfterRecord, after) };
                    return;
                }
            }
        }
        Add(to, MessageKind.Accepted, Accepteds, new Accepted(ballot, slot, slot), after);
    }

    private void Add<T>(NodeId to, MessageKind kind, List<T> list, in T message, ulong after)
    {
        list.Add(message);
        Outgoing.Add(new Outgoing(to, kind, list.Count - 1, after));
    }
}
