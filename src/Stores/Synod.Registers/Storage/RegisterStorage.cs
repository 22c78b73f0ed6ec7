using Synod.Contracts;
using Synod.Paxos;
using Synod.Registers.Expiry;
using Synod.Storage.Disks;
using Synod.Storage.Journals;
using Synod.Storage.Recovery;
using Synod.Storage.Snapshots;

namespace Synod.Registers.Storage;

/// <summary>
/// The registers of a node in memory and on disk: the table, its journal and its checkpoints. The order of calls is:
/// <see cref="Open"/>, steps of the opening until it is complete, <see cref="Start"/>, turns of both actors.
/// </summary>
/// <remarks>
/// The core actor changes <see cref="Table"/>, adds each change to <see cref="Records"/>, and ends its turn with
/// <see cref="Turn"/>. Only <see cref="JournalTurn"/> belongs to the journal actor.
/// </remarks>
internal sealed class RegisterStorage
{
    private const int JournalEventsMax = 4096;

    /// <summary>The largest record with several registers.</summary>
    private const int RecordBytesMax = 256 << 10;

    private readonly JournalOptions _journalOptions;
    private readonly CheckpointOptions _options;
    private readonly JournalMailboxes _journalBoxes;
    private readonly SnapshotMailboxes _fileBoxes;
    private readonly StateRecovery _recovery;
    private SnapshotFiles? _files;
    private CheckpointTaker? _taker;

    /// <summary>The journal is damaged up to this record, and waits for a checkpoint after it; otherwise 0.</summary>
    private ulong _damagedUpTo;

    /// <summary>Creates the storage. It reads nothing before <see cref="Open"/>.</summary>
    /// <param name="journal">The limits of the journal, and the identity of the directory.</param>
    /// <param name="options">When checkpoints are taken.</param>
    /// <param name="clockDriftMax">See <see cref="RegisterOptions.ClockDriftMax"/>.</param>
    /// <param name="wakeCore">Wakes the core actor.</param>
    /// <param name="wakeJournal">Wakes the journal actor.</param>
    public RegisterStorage(
        JournalOptions journal, CheckpointOptions options, double clockDriftMax, Action wakeCore, Action wakeJournal)
    {
        options.Validate();
        (_journalOptions, _options) = (journal, options);
        _journalBoxes = new JournalMailboxes(
            journal, wakeJournal, new Mailbox<JournalEvent>(JournalEventsMax, wakeCore));
        _fileBoxes = new SnapshotMailboxes(wakeJournal, wakeCore);
        _recovery = new StateRecovery(journal.Identity, clockDriftMax);
    }

    /// <summary>The states of all registers.</summary>
    public RegisterTable Table => _recovery.Table;

    /// <summary>Since when this node has known the time to live of each register.</summary>
    public ExpiryClock Expiries => _recovery.Expiries;

    /// <summary>The recovered running time, in milliseconds.</summary>
    public ulong RunningTime => _recovery.Carry.RunningTime;

    /// <summary>The recovered ballot mark, for <see cref="Synod.Paxos.Registers.BallotCounter"/>.</summary>
    public ulong Mark => _recovery.Carry.Mark;

    /// <summary>The recovered floor: an absent register counts as promised up to this round.</summary>
    public ulong Floor => _recovery.Carry.Floor;

    /// <summary>The records of the core actor; null before the start.</summary>
    public RecordOutbox Records { get; private set; } = null!;

    /// <summary>The journal; null before the start.</summary>
    public Journal? Journal { get; private set; }

    /// <summary>Why the last checkpoint failed or a stored one is damaged; null if all is well.</summary>
    public string? CheckpointTrouble { get; private set; }

    /// <summary>The checkpoints taken since the start. Any thread may read it.</summary>
    public long CheckpointsTaken => _files?.Taken ?? 0;

    /// <summary>Restores the newest undamaged checkpoint, and begins the recovery of the journal.</summary>
    /// <param name="disk">The journal's handle on the directory of the registers.</param>
    /// <param name="checkpoints">Another handle on that directory.</param>
    public JournalOpening Open(IDisk disk, IDisk checkpoints)
    {
        _recovery.ReadCheckpoint(checkpoints);
        CheckpointTrouble = _recovery.Damage;
        _files = new SnapshotFiles(
            checkpoints, _fileBoxes, _recovery.Found, _recovery.Damaged,
            new SnapshotScrub(checkpoints, (byte)CheckpointChunk.End, _options.VerifyEvery)
            {
                Observer = _journalOptions.Observer,
            });
        return new JournalOpening(disk, _journalOptions, _recovery);
    }

    /// <summary>Completes the recovery. After this call the actors may run their turns.</summary>
    /// <exception cref="JournalRefusedException">A part of the journal is missing.</exception>
    public void Start(JournalOpening opening, IDisk disk)
    {
        var last = opening.Report!.LastNumber;
        _recovery.Complete(last);
        Journal = new Journal(opening, disk, _journalOptions, _journalBoxes);
        // Half a batch, because the mark, the floor and the header of the record need room too.
        var recordBytesMax = Math.Min(RecordBytesMax, _journalOptions.BatchBytesMax / 2);
        Records = new RecordOutbox(_journalBoxes, recordBytesMax, last, _recovery.Carry);
        Records.Trim(_files!.CoveredUpTo.Number);
        _taker = new CheckpointTaker(
            Table, Expiries, Records, _options, _journalOptions.Identity, _fileBoxes.Pieces, _files.Newest,
            _recovery.BytesReplayed + (Table.ResolvedBytes / StateRecordCodec.CopiedPerReplayedByte));
    }

    /// <summary>Takes the next event of the journal, and informs the records and the checkpoint about it.</summary>
    public bool TryTakeEvent(Instant now, out JournalEvent e)
    {
        if (!_journalBoxes.Events.TryTake(out e))
        {
            return false;
        }
        if (e.Kind == JournalEventKind.Persisted)
        {
            Records.Persisted(e.UpTo);
        }
        else if (e.Kind == JournalEventKind.NoSpace)
        {
            _taker!.GiveUp(now);
        }
        else if (e.Kind == JournalEventKind.Damaged)
        {
            _damagedUpTo = e.UpTo;
            _taker!.Replace(default);
        }
        return true;
    }

    /// <summary>Ends a turn of the core actor: posts its records, and writes a slice of a checkpoint if one is
    /// due.</summary>
    /// <returns>When the next turn is due, if no event comes.</returns>
    public Instant Turn(Instant now)
    {
        while (_fileBoxes.Events.TryTake(out var e))
        {
            Take(now, e);
        }
        Records.Flush();
        return _taker!.Turn(now);
    }

    /// <summary>One turn of the journal actor.</summary>
    /// <returns>When the next turn is due, if no event comes.</returns>
    public Instant JournalTurn(Instant now) => Instant.Min(Journal!.Turn(now), _files!.Turn(now));

    private void Take(Instant now, in SnapshotEvent e)
    {
        CheckpointTrouble = e.Text;
        if (e.Kind == SnapshotEventKind.Damaged)
        {
            _taker!.Replace(e.Newest);
            return;
        }
        _taker!.Ended(now, e.File, e.Kind == SnapshotEventKind.Durable);
        Records.Trim(e.CoveredUpTo.Number);
        if (_damagedUpTo > 0 && e.Kind == SnapshotEventKind.Durable)
        {
            if (e.File.Slot.Number < _damagedUpTo)
            {
                _taker.Replace(e.File); // It began before the damage was found.
                return;
            }
            Records.Trim(_damagedUpTo); // Until the next checkpoint, the older one cannot replace this one.
            _damagedUpTo = 0;
        }
    }
}
