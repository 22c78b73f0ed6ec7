using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Storage.Journals;

namespace Synod.Engine.Log;

/// <summary>
/// Owns a replica and carries out its outputs: one batch to the journal and one packet per peer and lane in each turn.
/// Messages that depend on records are sent when the journal reports the records as durable. The host never blocks.
/// </summary>
internal sealed class LogHost
{
    /// <summary>The journal stream of the log.</summary>
    public const byte Stream = 1;

    /// <summary>The bytes of a record besides the command.</summary>
    private const int RecordFieldsBytesMax = 64;

    /// <summary>The bytes that the journal adds to a record.</summary>
    private const int RecordFrameBytesMax = 128;

    /// <summary>
    /// How long the log must be idle before the node records which slots are chosen. While decrees arrive, their
    /// records contain this information.
    /// </summary>
    private static readonly TimeSpan QuietBeforeRecord = TimeSpan.FromMilliseconds(1250);

    private readonly Replica _replica;
    private readonly JournalMailboxes _journal;
    private readonly IPeers _peers;
    private readonly PacketOutbox _packets;
    private readonly RecordOutbox _records;
    private readonly JournalReadBack _readBack;
    private Instant _recordChosenAt = Instant.Never;
    private ulong _configurationRecord;
    private volatile Configuration _durableConfiguration;
    private Slot _damagedUpTo;

    /// <summary>Creates the host of a recovered replica.</summary>
    /// <param name="group">The group.</param>
    /// <param name="replica">The replica.</param>
    /// <param name="output">Its output, with numbers that continue those of the journal.</param>
    /// <param name="journal">The queues of the journal.</param>
    /// <param name="peers">The links to the peers.</param>
    public LogHost(uint group, Replica replica, ReplicaOutput output, JournalMailboxes journal, IPeers peers)
    {
        _journal = journal;
        _peers = peers;
        _replica = replica;
        _durableConfiguration = replica.Configuration;
        Output = output;
        Delays = new LinkDelays(replica, peers);
        var batch = journal.Rent();
        // Otherwise a long command could stop the journal.
        Check.That(batch.Fits(RecordFieldsBytesMax + replica.CommandBytesMax));
        journal.Spent.TryPost(batch);
        _records = new RecordOutbox(group, replica, output, journal, Counters);
        _readBack = new JournalReadBack(group, replica, output, journal);
        _packets = new PacketOutbox(peers, HeaderOf(group));
    }

    /// <summary>Limits the options of a replica, so that every command fits into one batch of the journal.</summary>
    public static ReplicaOptions Within(JournalOptions journal, ReplicaOptions options) => options with
    {
        CommandBytesMax = Math.Min(
            options.CommandBytesMax, journal.BatchBytesMax - RecordFieldsBytesMax - RecordFrameBytesMax),
    };

    /// <summary>The configuration in force.</summary>
    public Configuration Configuration => _replica.Configuration;

    /// <summary>
    /// The configuration to which the node returns after a power failure, or an earlier one. Any thread may read it.
    /// </summary>
    internal Configuration DurableConfiguration => _durableConfiguration;

    /// <summary>Whether this node leads.</summary>
    public bool IsLeading => _replica.IsLeading;

    /// <summary>The ballot of the leader that this node follows or is; none if it knows no leader.</summary>
    public Ballot LeaderBallot => _replica.LeaderBallot;

    /// <summary>The leader that this node follows or is, or <see cref="NodeId.None"/>.</summary>
    public NodeId Leader => _replica.Leader;

    /// <summary>
    /// The member through which the leader can be reached: the leader itself, or another member that is connected to
    /// it.
    /// </summary>
    public NodeId WayToLeader => _replica.WayToLeader;

    /// <summary>The highest ballot that this node has promised.</summary>
    public Ballot Promised => _replica.Promised;

    /// <summary>All slots up to here are known to be chosen.</summary>
    public Slot ChosenUpTo => _replica.ChosenUpTo;

    /// <summary>The most bytes of a command, its envelope included.</summary>
    public int CommandBytesMax => _replica.CommandBytesMax;

    /// <summary>
    /// Whether this node may become leader or voter; a node with a stalled disk may not. In each configuration this
    /// holds only after the end of the previous one is durable, because a promotion is faster than noticing a stall.
    /// </summary>
    public bool IsElectable
    {
        set => _replica.SetElectable(value && PersistedUpTo >= _configurationRecord);
    }

    /// <summary>While it is true, the replica requests no old decrees from peers.</summary>
    public bool CatchUpPaused
    {
        set => _replica.CatchUpPaused = value;
    }

    /// <summary>
    /// The output of the turn. The caller takes decrees, reads and events before <see cref="EndTurn"/>.
    /// </summary>
    public ReplicaOutput Output { get; }

    /// <summary>Counters.</summary>
    public LogCounters Counters { get; } = new();

    /// <summary>Why the journal stopped, or null.</summary>
    public string? Fault { get; private set; }

    /// <summary>The error of the full disk, because of which writes are refused; null if the disk has space.</summary>
    public string? NoSpace { get; private set; }

    /// <summary>The last damage that was found in old records, or null.</summary>
    public string? Damaged => _readBack.Damaged;

    /// <summary>The slot up to which the journal is trimmed, because snapshots cover it.</summary>
    public Slot TrimmedUpTo { get; private set; }

    /// <summary>Peers that need decrees which only a snapshot has. The caller takes them in each turn.</summary>
    public List<NodeId> SnapshotsWanted => _readBack.SnapshotsWanted;

    /// <summary>Snapshots cover all slots up to here, so the journal can be trimmed.</summary>
    public void Trim(Slot upTo)
    {
        TrimmedUpTo = Slot.Max(TrimmedUpTo, upTo);
        _replica.Forget(TrimmedUpTo);
    }

    /// <summary>
    /// Whether the journal has room, including the records of this turn. Without room the caller accepts no commands
    /// and no data from peers, but still heartbeats and Prepare.
    /// </summary>
    public bool CanTakeInput => _records.HasRoom;

    /// <summary>When the oldest record that is not durable yet was written.</summary>
    public Instant OldestUnsynced => _records.OldestUnsynced;

    /// <summary>Packets that wait for the disk.</summary>
    public int HeldPackets => _packets.HeldPackets;

    /// <inheritdoc cref="PacketOutbox.SentBytes"/>
    internal long SentBytes => _packets.SentBytes;

    internal LinkDelays Delays { get; }

    /// <summary>A peer can be reached.</summary>
    public void LinkUp(Instant now, NodeId peer) => _replica.LinkUp(now, peer, Output);

    /// <summary>A peer cannot be reached any more.</summary>
    public void LinkDown(Instant now, NodeId peer)
    {
        Delays.Remove(peer);
        _replica.LinkDown(now, peer, Output);
    }

    /// <summary>Proposes a command; only a leader can.</summary>
    public Proposal Propose(Instant now, in Value command) => _replica.Propose(now, command, Output);

    /// <summary>Sends a command to the leader.</summary>
    /// <returns>The member that it was sent to, or none.</returns>
    public NodeId ForwardToLeader(Instant now, in Value command) => _replica.ForwardToLeader(now, command, Output);

    /// <summary>Asks another member to lead, if this node leads.</summary>
    public void TransferLeadership(Instant now, NodeId to) => _replica.TransferLeadership(now, to, Output);

    /// <inheritdoc cref="Replica.Campaign"/>
    internal void Campaign(Instant now) => _replica.Campaign(now, Output);

    /// <summary>
    /// Asks the leader up to which slot a linearizable read must have applied; the answer is in
    /// <see cref="ReplicaOutput.Reads"/>.
    /// </summary>
    public void RequestRead(Instant now, ulong request) => _replica.RequestRead(now, request, Output);

    /// <summary>Continues after the slot of a snapshot that was installed.</summary>
    /// <returns>False if the log has come further already.</returns>
    public bool InstallSnapshot(Instant now, Slot slot, Configuration? configuration = null) =>
        _replica.InstallSnapshot(now, slot, Output, configuration);

    /// <inheritdoc cref="Replica.KeepsUp"/>
    public bool KeepsUp(NodeId member) => _replica.KeepsUp(member);

    /// <summary>Proposes the next configuration; only a leader can.</summary>
    public Proposal ProposeConfiguration(Instant now, Configuration next) =>
        _replica.ProposeConfiguration(now, next, Output);

    /// <summary>See <see cref="Replica.ForceConfiguration"/>.</summary>
    public void ForceConfiguration(Instant now, Configuration next, Slot after) =>
        _replica.ForceConfiguration(now, next, after, Output);

    /// <inheritdoc cref="Replica.Join"/>
    public void Join(Configuration first, uint incarnation)
    {
        _replica.Join(first, incarnation);
        _packets.Header = HeaderOf(_packets.Header.Group);
    }

    /// <summary>Whether this turn has ended the configuration.</summary>
    public bool HasNextConfiguration => _replica.NextConfiguration is not null;

    /// <summary>After <see cref="EndTurn"/>: enters the next configuration, if this turn has ended the last.</summary>
    public bool TryReconfigure()
    {
        if (!HasNextConfiguration)
        {
            return false;
        }
        _replica.Reconfigure();
        _configurationRecord = Output.LastRecord;
        _packets.Header = HeaderOf(_packets.Header.Group);
        return true;
    }

    /// <inheritdoc cref="Replica.LastHeartbeatOf"/>
    public Heartbeat? LastHeartbeatOf(NodeId peer) => _replica.LastHeartbeatOf(peer);

    /// <summary>The last round trip to a peer.</summary>
    public TimeSpan RoundTripOf(NodeId peer) => _replica.RoundTripOf(peer);

    /// <summary>How many round trips to a peer were measured.</summary>
    public long RoundTripsMeasured(NodeId peer) => _replica.RoundTripsMeasured(peer);

    /// <summary>Takes a packet from a peer.</summary>
    public void TakePacket(Instant now, NodeId from, ReadOnlyMemory<byte> packet)
    {
        if (!MessageCodec.TryDeliver(packet, from, now, _replica, Output))
        {
            CountMalformedPacket();
            _peers.Refuse(from, "malformed packet: the peer speaks another format or the network damaged it");
        }
    }

    /// <summary>Counts a malformed packet that was not for the replica.</summary>
    public void CountMalformedPacket() => Counters.MalformedPackets++;

    /// <inheritdoc cref="RecordOutbox.BeginTurn"/>
    public void BeginTurn(Instant now, TimeSpan stepMax) => _records.BeginTurn(now, stepMax);

    /// <summary>Takes the events of the journal.</summary>
    public void TakeJournalEvents(Instant now)
    {
        while (_journal.Events.TryTake(out var e))
        {
            switch (e.Kind)
            {
                case JournalEventKind.Persisted:
                    Persisted(now, e);
                    break;
                case JournalEventKind.Fault:
                    Fault = e.Text;
                    break;
                case JournalEventKind.NoSpace:
                    NoSpace = e.Text;
                    break;
                case JournalEventKind.SpaceAgain:
                    NoSpace = null;
                    break;
                case JournalEventKind.Read:
                    _readBack.Send(e.Read!);
                    break;
                case JournalEventKind.Damaged:
                    _damagedUpTo = new Slot(e.UpTo);
                    break;
                default:
                    Check.Fail($"journal event {e.Kind}");
                    break;
            }
        }
        if (PersistedUpTo >= _configurationRecord)
        {
            _durableConfiguration = _replica.Configuration;
        }
    }

    /// <summary>Ends the replica's turn; afterwards <see cref="Output"/> is complete.</summary>
    /// <returns>When the next turn is due.</returns>
    public Instant Finish(Instant now, ulong draw)
    {
        var next = _replica.Finish(now, draw, Output);
        if (_replica.ChosenOnRecord >= _replica.ChosenUpTo)
        {
            _recordChosenAt = Instant.Never;
        }
        else if (_recordChosenAt == Instant.Never || Output.Decrees.Count > 0)
        {
            _recordChosenAt = now + QuietBeforeRecord;
        }
        else if (now >= _recordChosenAt)
        {
            RecordChosen(now);
        }
        return Instant.Min(next, _recordChosenAt);
    }

    /// <summary>
    /// Records which slots are chosen, if no record contains this yet. Usually the next decree's record does, but
    /// before an idle time there is no next decree. Without this record, a node that restarts alone after a power
    /// failure would not show the last decree.
    /// </summary>
    public void RecordChosen(Instant now)
    {
        _recordChosenAt = Instant.Never;
        _replica.RecordChosen(now, Output);
    }

    /// <summary>Whether all records are durable.</summary>
    public bool IsAllPersisted => _records.PersistedUpTo == Output.LastRecord;

    /// <summary>The last record that is durable.</summary>
    public ulong PersistedUpTo => _records.PersistedUpTo;

    /// <summary>Passes on the records and messages of the turn, and clears the output.</summary>
    public void EndTurn(Instant now)
    {
        if (Fault is null)
        {
            _records.Write(now, TrimmedUpTo);
            _packets.Votes.Look(now, Delays.Progress);
            _packets.Add(Output, _records.PersistedUpTo);
            _packets.Flush();
            Counters.DroppedPackets = _packets.Dropped;
            _readBack.Turn(TrimmedUpTo, _records.PersistedUpTo);
        }
        Output.Clear();
        _records.EndTurn();
    }

    /// <summary>Returns, once, the slot up to which a damaged journal must be trimmed; otherwise zero.</summary>
    internal Slot TakeDamagedUpTo()
    {
        (var upTo, _damagedUpTo) = (_damagedUpTo, Slot.Zero);
        return upTo;
    }

    private PacketHeader HeaderOf(uint group) => new(group, _replica.Sender.Configuration, _replica.Sender.Incarnation);

    private void Persisted(Instant now, in JournalEvent e)
    {
        _records.Persisted(now, e.UpTo);
        _packets.Release(e.UpTo);
        _replica.Persisted(now, e.UpTo, Output);
    }
}
