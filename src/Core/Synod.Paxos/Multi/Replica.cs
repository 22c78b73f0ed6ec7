namespace Synod.Paxos.Multi;

/// <summary>
/// One replica of the log: Multi-Paxos (Lamport 2001, §3) without I/O, threads or a clock. Every input is a step, and
/// every effect goes into the caller's <see cref="ReplicaOutput"/>. A turn is any number of steps and then one
/// <see cref="Finish"/>. <see cref="Drivers.ReplicatedLog"/> is a complete host for it.
/// </summary>
/// <remarks>
/// <para>
/// This class only passes inputs on. The roles of the paper are <c>LogProposer</c>, <c>LogAcceptor</c> and
/// <c>LogLearner</c>. <c>Election</c> finds a leader, and <c>Connectivity</c> knows which peers can be reached.
/// <c>Leadership</c> queues the commands of a leader. <c>CatchUpRequests</c> fetches missing decrees, and
/// <c>ReadRounds</c> serves linearizable reads.
/// </para>
/// <para>
/// Every method takes the time of the turn and the turn's output, to which it adds. The <c>Step</c> methods also take
/// the sender, as verified by the connection's handshake. An impossible message is dropped and reported as
/// <see cref="ReplicaEventKind.InvalidMessageDropped"/>: one of a node that is not a member, with another incarnation,
/// or with an impossible ballot, slot or decree. No message of a single peer makes a step throw.
/// </para>
/// <para>
/// A fault throws <see cref="InvariantViolatedException"/>. The instance must not be used after that.
/// </para>
/// </remarks>
public sealed partial class Replica
{
    private static readonly TimeSpan BusyInterval = TimeSpan.FromMilliseconds(50);

    private readonly ReplicaContext _context;
    private readonly LogAcceptor _acceptor;
    private readonly LogLearner _learner;
    private readonly ReadQuestion _readQuestion;
    private readonly PeersAhead _ahead;

    // These parts are replaced with each configuration.
    private LogProposer _proposer;
    private Connectivity _connectivity;
    private CatchUpRequests _catchUp;
    private ReadRounds _readRounds;
    private Leadership _leadership;
    private Election _election;
    private PeerMessages _messages;

    /// <summary>Makes an empty replica. Recover its records, if there are any, before the first step.</summary>
    /// <param name="self">This node. If it joins later, also call <see cref="Join"/>.</param>
    /// <param name="configuration">The configuration of slot 0.</param>
    /// <param name="options">Limits and times.</param>
    /// <exception cref="ArgumentException">The options contradict each other; the message says how.</exception>
    public Replica(NodeId self, Configuration configuration, ReplicaOptions options)
    {
        options.Validate();
        _context = new ReplicaContext(options, self, configuration);
        _acceptor = new LogAcceptor(_context);
        _learner = new LogLearner(_context);
        _readQuestion = new ReadQuestion(_context);
        _ahead = new PeersAhead(_context);
        Enter(configuration);
    }

    /// <summary>This node.</summary>
    public NodeId Self => _context.Self;

    /// <summary>The current members and their quorum system.</summary>
    public Configuration Configuration => _context.Configuration;

    /// <summary>The decree of slot 0: the first configuration. It is the same in every log of the cluster.</summary>
    public Decree DecreeOfSlotZero => _context.DecreeOfSlotZero;

    /// <summary>The highest ballot promised. The promise may not be durable yet; it is never lowered.</summary>
    public Ballot Promised => _acceptor.Promised;

    /// <summary>All slots up to here are known to be chosen, and their decrees were output.</summary>
    public Slot ChosenUpTo => _learner.ChosenUpTo;

    /// <summary>The longest chosen prefix that a peer has reported.</summary>
    internal Slot KnownChosen => _learner.KnownChosen;

    /// <summary>The last chosen prefix in a record. The record may not be durable yet.</summary>
    public Slot ChosenOnRecord => _learner.PersistedChosenUpTo;

    /// <summary>The oldest decree in memory is the one after this slot.</summary>
    public Slot MemoryFloor => _context.Log.Floor;

    /// <summary>
    /// The slot of the last snapshot that this replica started from or installed. Records up to here may hold decrees
    /// that were accepted and never chosen, so a host must not read them for peers.
    /// </summary>
    public Slot SnapshotFloor { get; private set; }

    /// <summary>Whether this node believes that it leads.</summary>
    public bool IsLeading => _proposer.IsLeading;

    /// <summary>Whether this node neither leads nor campaigns.</summary>
    public bool IsIdle => _proposer.Phase == ProposerPhase.Idle;

    /// <summary>The leader's ballot, as this node believes; none without a leader.</summary>
    public Ballot LeaderBallot => _election.LeaderBallot;

    /// <summary>The owner of <see cref="LeaderBallot"/>; <see cref="NodeId.None"/> without a leader.</summary>
    public NodeId Leader => LeaderBallot.Node;

    /// <summary>
    /// Where to send a request for the leader: the leader itself, this node if it leads, or a peer that hears a leader
    /// which this node does not hear. <see cref="NodeId.None"/> if there is no such peer.
    /// </summary>
    public NodeId WayToLeader => _election.WayToLeader;

    /// <summary>The length of the longest command that this node takes.</summary>
    public int CommandBytesMax => _context.Options.CommandBytesMax;

    /// <summary>How many commands wait for a slot.</summary>
    public int PendingProposals => _leadership.PendingCommands;

    /// <summary>How many slots this leader has proposed in that are not known to be chosen.</summary>
    public ulong OpenSlots => _leadership.OpenSlots;

    /// <summary>While true, this replica asks for no missing decrees, because the state machine is behind.</summary>
    public bool CatchUpPaused { get; set; }

    /// <summary>Whether this node may be elected; false while its disk or its state machine is stalled.</summary>
    public void SetElectable(bool electable) => _connectivity.Electable = electable;

    /// <summary>
    /// The last heartbeat of a peer; null if it is not connected. Another thread may read it for display only, because
    /// it can get fields of two heartbeats.
    /// </summary>
    public Heartbeat? LastHeartbeatOf(NodeId peer) => _connectivity.LastHeartbeatOf(peer);

    /// <summary>The last round trip time that was measured to a peer; zero if there is none.</summary>
    public TimeSpan RoundTripOf(NodeId peer) => _connectivity.RoundTripOf(peer);

    /// <summary>How many round trips to a peer were measured. Any thread may read it.</summary>
    public long RoundTripsMeasured(NodeId peer) => _connectivity.RoundTripsMeasured(peer);

    /// <summary>Whether messages to and from a peer arrived within the election timeout.</summary>
    public bool IsConnectedTo(NodeId peer) =>
        _context.Configuration.MemberPlaceOf(peer) is var place and >= 0 && _connectivity.IsConnected(place);

    /// <summary>At a restart, before any record: the state machine starts from a snapshot of this slot.</summary>
    /// <param name="slot">The last slot of the snapshot.</param>
    /// <param name="configuration">The configuration after that slot; null if the members have never changed.</param>
    public void RecoverSnapshot(Slot slot, Configuration? configuration = null)
    {
        Check.That(_context.PersistedUpTo == 0 && ChosenUpTo == Slot.Zero);
        JumpTo(slot, configuration);
    }

    /// <summary>
    /// At a restart: restores one durable record, in the order of the journal. If the record was written under
    /// <see cref="NextConfiguration"/>, call <see cref="Reconfigure"/> first.
    /// </summary>
    /// <param name="record">The record.</param>
    /// <param name="number">Its number in the journal.</param>
    /// <param name="output">Receives the decrees that the record shows to be chosen.</param>
    public void Recover(in StateRecord record, ulong number, ReplicaOutput output)
    {
        _context.Begin(_context.Now, output);
        Check.That(number > _context.PersistedUpTo && IsIdle);
        _context.PersistedUpTo = number;
        if (_context.IsSealed && record.Kind is StateRecordKind.Accepted or StateRecordKind.Learned)
        {
            RecoverPromise(record.Ballot); // The decree is either in the chosen prefix or void.
            return;
        }
        _acceptor.Recover(record, number);
        _learner.Recover(record, number);
    }

    /// <summary>At a restart: restores a promise that the journal keeps outside its records.</summary>
    public void RecoverPromise(Ballot promised) =>
        _acceptor.Recover(new StateRecord(StateRecordKind.Promised, promised, default, default), 0);

    /// <summary>
    /// At a restart, right after the record of an acceptance: the leader of that same ballot has stated that the slot
    /// is chosen (see <see cref="ReplicaOutput.ChosenStatements"/>). A statement proves nothing without the acceptance
    /// (CHECKLIST 28).
    /// </summary>
    public void RecoverChosen(Slot slot)
    {
        if (slot > ChosenUpTo && !_context.IsSealed)
        {
            _learner.MarkChosen(slot);
        }
    }

    /// <summary>
    /// Installs a snapshot from a peer. The state machine must already hold it completely and durably. The snapshot
    /// replaces the decrees up to its slot (van Renesse, Altinbuken 2015, "Paxos Made Moderately Complex", §4.3).
    /// Promises and acceptances above it stay.
    /// </summary>
    /// <param name="now">The time of the turn.</param>
    /// <param name="slot">The last slot of the snapshot.</param>
    /// <param name="output">The turn's output.</param>
    /// <param name="configuration">The configuration after that slot; null if the members have never changed.</param>
    /// <returns>False, and nothing is done, if this replica already knows all slots up to there to be chosen.</returns>
    public bool InstallSnapshot(Instant now, Slot slot, ReplicaOutput output, Configuration? configuration = null)
    {
        _context.Begin(now, output);
        if (slot <= ChosenUpTo)
        {
            return false;
        }
        if (_proposer.HasOpenUpTo(slot))
        {
            // A higher ballot may have chosen another decree in a slot of this leader, and the snapshot does not show
            // which. "Chosen up to" under this ballot could then be taken as proof for decrees that were not chosen.
            _leadership.End(ReplicaEventKind.LeadershipLostToHigherBallot);
        }
        JumpTo(slot, configuration);
        _learner.PersistPrefix();
        _leadership.EndIfSuperseded();
        return true;
    }

    /// <summary>
    /// Allows this replica to remove the decrees up to a slot from memory. They are in durable snapshots, which peers
    /// get instead.
    /// </summary>
    public void Forget(Slot upTo)
    {
        _learner.ForgetUpTo = Slot.Max(_learner.ForgetUpTo, upTo);
        _learner.Trim();
    }

    /// <summary>
    /// Writes a record of the chosen prefix although there is no other record to write. An idle host does this once.
    /// </summary>
    public void RecordChosen(Instant now, ReplicaOutput output)
    {
        _context.Begin(now, output);
        _learner.PersistPrefix();
    }

    /// <summary>
    /// The journal holds all records up to this one. Only now do this node's own promise and votes count.
    /// </summary>
    public void Persisted(Instant now, ulong record, ReplicaOutput output)
    {
        _context.Begin(now, output);
        Check.That(record <= output.LastRecord);
        _context.PersistedUpTo = Math.Max(_context.PersistedUpTo, record);
        _proposer.CountOwnVotes();
        _election.TakeOwnPromise();
        _learner.Trim();
    }

    /// <summary>A link to a peer came up: messages that the peer has not answered are sent again.</summary>
    public void LinkUp(Instant now, NodeId peer, ReplicaOutput output)
    {
        _context.Begin(now, output);
        if (_context.Configuration.MemberPlaceOf(peer) is var place and >= 0)
        {
            _connectivity.LinkUp();
            _proposer.ResendTo(place);
        }
    }

    /// <summary>
    /// The link to a peer was lost: the peer counts as disconnected at once, not after an election timeout.
    /// </summary>
    public void LinkDown(Instant now, NodeId peer, ReplicaOutput output)
    {
        _context.Begin(now, output);
        _context.Delays.Remove(peer);
        if (_context.Configuration.MemberPlaceOf(peer) is var place and >= 0)
        {
            _connectivity.LinkDown(place);
            _catchUp.LinkDown(peer);
            _election.LinkDown(peer);
        }
    }

    /// <summary>
    /// Takes what the host has measured on its links to a peer. The replica then repeats no message that may still be
    /// on its way, and gives up no leader while late bytes arrive. A host with quick links need not call it.
    /// </summary>
    /// <param name="peer">The peer. Its delays hold until the next call, or until <see cref="LinkDown"/>.</param>
    /// <param name="votes">The delay of Accept, Accepted, Promise and Forward.</param>
    /// <param name="catchUp">The delay of Learn.</param>
    public void SetDelay(NodeId peer, LinkDelay votes, LinkDelay catchUp) => _context.Delays.Set(peer, votes, catchUp);

    /// <summary>Proposes a command in the next free slot (Lamport 2001, §3).</summary>
    /// <param name="now">The time of the turn.</param>
    /// <param name="command">At most <see cref="CommandBytesMax"/> bytes, which must not change any more.</param>
    /// <param name="output">The turn's output.</param>
    /// <returns>
    /// Whether the command was taken. Even then it may be lost: only its decree in the output shows that it was chosen.
    /// </returns>
    public Proposal Propose(Instant now, in Value command, ReplicaOutput output)
    {
        _context.Begin(now, output);
        return _leadership.Propose(command);
    }

    /// <summary>Sends a command to the leader, directly or through a peer that hears the leader.</summary>
    /// <returns>The receiver; none if no leader is known, or if the command is too long.</returns>
    public NodeId ForwardToLeader(Instant now, in Value command, ReplicaOutput output)
    {
        _context.Begin(now, output);
        var to = command.Length <= CommandBytesMax ? WayToLeader : NodeId.None;
        if (to != NodeId.None && to != Self)
        {
            output.Send(to, new Forward(command));
        }
        return to;
    }

    /// <summary>
    /// Asks the leader which slot the host must have applied before it may serve the reads that it has collected. One
    /// request is open at a time: a new one replaces the last.
    /// </summary>
    /// <param name="now">The time of the turn.</param>
    /// <param name="request">The host's number for these reads; <see cref="ReadReady.Request"/> repeats it.</param>
    /// <param name="output">The turn's output. The answer may be in the output of a later turn.</param>
    public void RequestRead(Instant now, ulong request, ReplicaOutput output)
    {
        _context.Begin(now, output);
        _readQuestion.Ask(request);
        if (IsLeading)
        {
            _readRounds.AddOwnQuestion();
        }
        SendReadQuestion();
    }

    /// <summary>
    /// Asks another voter to lead. This node continues to lead until it hears of the other node's ballot, so that
    /// commands are still chosen if the other node fails. It does not campaign again for an election timeout.
    /// </summary>
    /// <returns>False, and nothing is done, if this node does not lead or the other one cannot.</returns>
    public bool TransferLeadership(Instant now, NodeId to, ReplicaOutput output)
    {
        _context.Begin(now, output);
        return _election.TransferTo(to);
    }

    /// <summary>
    /// Campaigns at once, even if another node leads. Does nothing if this node already leads or campaigns. A campaign
    /// is safe at any time, but it can end the leadership of another node.
    /// </summary>
    public void Campaign(Instant now, ReplicaOutput output)
    {
        _context.Begin(now, output);
        if (IsIdle && _context.Votes(_context.Place) && !_context.IsSealed)
        {
            _election.Campaign();
        }
    }

    /// <summary>
    /// Phase 1a for all slots. The answer is a durable Promise, or a Nack if a higher ballot was promised.
    /// </summary>
    public void Step(Instant now, in Sender from, in Prepare message, ReplicaOutput output) =>
        At(now, output).Step(from, message);

    /// <summary>Phase 1b for this node's ballot. The page that completes a quorum makes this node the leader.</summary>
    public void Step(Instant now, in Sender from, in Promise message, ReplicaOutput output) =>
        At(now, output).Step(from, message);

    /// <summary>A refusal. If it names this node's current ballot, the leadership or campaign ends.</summary>
    public void Step(Instant now, in Sender from, in Nack message, ReplicaOutput output) =>
        At(now, output).Step(from, message);

    /// <summary>
    /// Phase 2a of one slot. The answer is a durable Accepted, a Nack, or none if this node must catch up first.
    /// </summary>
    public void Step(Instant now, in Sender from, in Accept message, ReplicaOutput output) =>
        At(now, output).Step(from, message);

    /// <summary>Phase 2b of a run of slots. A slot that a quorum has accepted under one ballot is chosen.</summary>
    public void Step(Instant now, in Sender from, in Accepted message, ReplicaOutput output) =>
        At(now, output).Step(from, message);

    /// <summary>
    /// The leader's chosen prefix. It proves as chosen what this node has accepted under that same ballot.
    /// </summary>
    public void Step(Instant now, in Sender from, in Chosen message, ReplicaOutput output) =>
        At(now, output).Step(from, message);

    /// <summary>A peer's view of connectivity, leader and chosen prefix.</summary>
    public void Step(Instant now, in Sender from, in Heartbeat message, ReplicaOutput output) =>
        At(now, output).Step(from, message);

    /// <summary>A request for chosen decrees.</summary>
    public void Step(Instant now, in Sender from, in CatchUp message, ReplicaOutput output) =>
        At(now, output).Step(from, message);

    /// <summary>A chosen decree, in answer to a request.</summary>
    public void Step(Instant now, in Sender from, in Learn message, ReplicaOutput output) =>
        At(now, output).Step(from, message);

    /// <summary>A leader asks whether this node has promised a higher ballot, for a round of reads.</summary>
    public void Step(Instant now, in Sender from, in Confirm message, ReplicaOutput output) =>
        At(now, output).Step(from, message);

    /// <summary>The answer to a <see cref="Confirm"/>, counted for its sender in the round that it names.</summary>
    public void Step(Instant now, in Sender from, in Confirmed message, ReplicaOutput output) =>
        At(now, output).Step(from, message);

    /// <summary>A follower asks how far it must apply before it may serve the reads that wait.</summary>
    public void Step(Instant now, in Sender from, in ReadIndex message, ReplicaOutput output) =>
        At(now, output).Step(from, message);

    /// <summary>The leader's answer to this node's question, or to one that this node has relayed.</summary>
    public void Step(Instant now, in Sender from, in ReadIndexed message, ReplicaOutput output) =>
        At(now, output).Step(from, message);

    /// <summary>
    /// A command from a follower. A node that does not lead passes it on to the leader that it hears.
    /// </summary>
    public void Step(Instant now, in Sender from, in Forward message, ReplicaOutput output) =>
        At(now, output).Step(from, message);

    /// <summary>
    /// The leader asks this node to lead. It campaigns at the end of the turn, although it hears a leader.
    /// </summary>
    public void Step(Instant now, in Sender from, in TransferLeadership message, ReplicaOutput output) =>
        At(now, output).Step(from, message);

    /// <summary>
    /// Ends a turn: handles timeouts, and sends the messages that are due once per turn instead of once per step.
    /// </summary>
    /// <param name="now">The time of the turn.</param>
    /// <param name="draw">A random number, for the back-off.</param>
    /// <param name="output">The turn's output.</param>
    /// <returns>When the next turn is due even without an input.</returns>
    public Instant Finish(Instant now, ulong draw, ReplicaOutput output)
    {
        _context.Begin(now, output);
        _leadership.EndIfSuperseded();
        if (_context.IsSealed)
        {
            Seal();
            return now;
        }
        _election.Run(draw);
        _leadership.ProposePending();
        _proposer.Retransmit();
        if (IsLeading)
        {
            _readRounds.Run(_proposer.Ballot, ChosenUpTo, _proposer.MayServeReads);
        }
        SendReadQuestion();
        _proposer.Announce();
        if (!CatchUpPaused)
        {
            _catchUp.SendIfBehind();
        }
        _connectivity.SendWhenDue(Promised, LeaderBallot, ChosenUpTo);
        _election.ReportLeader();
        if (IsLeading && output.Decrees.Count > 0)
        {
            output.StateChosen(_proposer.Ballot, ChosenUpTo);
        }
        if (output.Records.Count > 0 || _learner.MustPersistPrefix)
        {
            _learner.PersistPrefix();
        }
        return NextTurn();
    }

    /// <summary>The records that restore this replica on top of a snapshot of its chosen prefix.</summary>
    internal IEnumerable<StateRecord> RecordsAfterChosen() => _acceptor.RecordsAfter(ChosenUpTo);

    private PeerMessages At(Instant now, ReplicaOutput output)
    {
        _context.Begin(now, output);
        return _messages;
    }

    private void JumpTo(Slot slot, Configuration? configuration)
    {
        _context.Next = configuration?.Number > Configuration.Number ? configuration : _context.Next;
        _learner.Jump(slot);
        _connectivity.Jump(slot);
        _catchUp.ContinueAtOnce();
        SnapshotFloor = slot;
    }

    private void SendReadQuestion()
    {
        if (_readQuestion.IsOpen)
        {
            _readQuestion.Send(LeaderBallot, WayToLeader, Promised);
        }
    }

    private Instant NextTurn()
    {
        var next = Instant.Min(_connectivity.NextHeartbeat, _election.CampaignAt);
        var isBusy = _readQuestion.IsOpen || _readRounds.IsOpen || _learner.KnownChosen > ChosenUpTo || OpenSlots > 0;
        return isBusy ? Instant.Min(next, _context.Now + BusyInterval) : next;
    }
}
