using System.Globalization;
using Synod.Contracts;
using Synod.Paxos;
using Synod.Storage.Disks;
using Synod.Storage.Recovery;

namespace Synod.Storage.Journals;

/// <summary>
/// The journal of a node. Its owner calls <see cref="Turn"/>. All waiting batches become one append and one sync;
/// meanwhile new batches wait for the next one. A record is reported as persisted only after the disk has synced it.
/// </summary>
/// <remarks>
/// <para>
/// The journal is a sequence of segment files. The first record of a segment is its <em>opening</em>. The <em>mark</em>
/// is the number of the last record that is known to be synced. Recovery needs it to distinguish an interrupted write
/// from damage.
/// </para>
/// <para>
/// After a failed write or sync the journal stops permanently. The file can then read back bytes that are not on the
/// medium, and a later successful sync proves nothing (Rebello et al., ATC'20).
/// </para>
/// </remarks>
internal sealed class Journal
{
    private const int RoundsPerTurnMax = 64;

    /// <summary>Above all request ids of recovery, so that completions cannot be confused.</summary>
    private const ulong FirstRequestId = 1UL << 32;

    private static readonly TimeSpan EventRetryEvery = TimeSpan.FromMilliseconds(1);

    private readonly IDisk _disk;
    private readonly JournalMailboxes _mailboxes;
    private readonly SegmentSupply _segments;
    private readonly SegmentTrimmer _trimmer;
    private readonly JournalWriter _writer;
    private readonly JournalReader _reader;
    private readonly JournalReports _reports;
    private readonly JournalScrub _scrub;
    private ulong _lastRequestId = FirstRequestId;
    private volatile string? _fault;

    /// <summary>Continues the journal that <paramref name="opening"/> has recovered.</summary>
    public Journal(JournalOpening opening, IDisk disk, JournalOptions options, JournalMailboxes mailboxes)
    {
        var recovered = opening.Result;
        Check.That(recovered is not null);
        _disk = disk;
        _mailboxes = mailboxes;
        _segments = new SegmentSupply(disk, options, recovered);
        _trimmer = new SegmentTrimmer(
            disk, options.SpaceRetryEvery, recovered.OlderSegments, recovered.CurrentRange, recovered.OldestNeeded);
        _writer = new JournalWriter(disk, options, mailboxes, _segments, _trimmer, recovered);
        _reader = new JournalReader(disk, options.Salt, recovered.Index);
        _reports = new JournalReports(mailboxes.Events, _writer.SyncedUpTo);
        _scrub = new JournalScrub(disk, options, _trimmer, _writer);
        Report = recovered.Report;
        options.Observer?.Opened(_writer.SyncedUpTo);
    }

    /// <summary>The result of recovery.</summary>
    public RecoveryReport Report { get; }

    /// <summary>Why the journal has stopped permanently, and the remedy, or null. Any thread may read it.</summary>
    public string? Fault => _fault;

    /// <summary>Why the next segment cannot be created at present, or null. Any thread may read it.</summary>
    public string? NoSpace => _segments.NoSpace;

    /// <summary>
    /// The instant since which the oldest unpersisted record waits, or <see cref="Instant.Never"/>. It shows a stalled
    /// disk. Any thread may read it, also while the journal's own thread is blocked in a sync.
    /// </summary>
    public Instant OldestUnsyncedSince => _writer.OldestUnsyncedSince;

    /// <summary>
    /// The last durable record, and the next one if the journal has got it. Only the disk delays that record, because
    /// neither number depends on a turn of the core. Any thread may sample them.
    /// </summary>
    public (ulong Asked, ulong Durable) Records
    {
        get
        {
            var durable = _writer.SyncedUpTo;
            var hasWork = OldestUnsyncedSince != Instant.Never || _mailboxes.Batches.Count > 0;
            return (hasWork ? durable + 1 : durable, durable);
        }
    }

    /// <summary>The duration of each write and sync of records. Any thread may read it.</summary>
    public DurationHistogram SyncTimes => _writer.SyncTimes;

    /// <summary>The approximate number of segments. Any thread may read it.</summary>
    public int Segments => _trimmer.Segments;

    /// <summary>The approximate number of segments deleted since the start. Any thread may read it.</summary>
    public long SegmentsRemoved => _trimmer.Removed;

    /// <summary>Recovers a journal and waits until it is open.</summary>
    /// <param name="disk">The journal's own handle on the data directory.</param>
    /// <param name="options">The limits of the journal.</param>
    /// <param name="visitor">The host, which visits every record.</param>
    /// <param name="mailboxes">The queues between the journal and the core.</param>
    /// <param name="wait">Called repeatedly until the disk has completed a request. It can yield the processor.</param>
    /// <exception cref="JournalRefusedException">The journal is damaged, or the disk failed.</exception>
    public static Journal Open(
        IDisk disk, JournalOptions options, IRecordVisitor visitor, JournalMailboxes mailboxes, Action wait)
    {
        var opening = new JournalOpening(disk, options, visitor);
        while (!opening.Step())
        {
            wait();
        }
        return new Journal(opening, disk, options, mailboxes);
    }

    /// <summary>Does all work that is possible without waiting.</summary>
    /// <param name="now">The current instant.</param>
    /// <returns>
    /// The instant of the next turn, unless a message or a completion arrives earlier. It is <paramref name="now"/> if
    /// more work is possible immediately.
    /// </returns>
    public Instant Turn(Instant now)
    {
        _writer.BeginTurn(now);
        for (var round = 0; round < RoundsPerTurnMax; round++)
        {
            TakeCompletions(now);
            _reports.Post(_writer.SyncedUpTo, _segments.NoSpace, _trimmer.DamagedUpToKey, _fault);
            if (_fault is not null)
            {
                _writer.DropBatches();
                return _reports.AllPosted ? Instant.Never : now + EventRetryEvery;
            }
            _scrub.Turn(now);
            var wrote = _writer.Turn(now, ref _lastRequestId);
            var isUrgent = (_writer.HasWaitingBatch && !_writer.IsBusy) || _trimmer.NeedsOpening;
            _segments.Turn(now, isUrgent, ref _lastRequestId);
            _trimmer.Turn(now, ref _lastRequestId);
            if (!AnswerRead() && !wrote)
            {
                return NextTurn(now);
            }
        }
        return now;
    }

    /// <summary>
    /// Calls back on the journal's thread when all waiting batches are durable, and the disk has synced a later write.
    /// An idle journal writes its mark for that. Any thread may call it, but only after the previous callback.
    /// </summary>
    internal void Probe(Action synced) => Check.That(_mailboxes.Probes.TryPost(synced));

    private void TakeCompletions(Instant now)
    {
        while (_disk.TryTakeCompletion(out var completion))
        {
            if (_fault is not null)
            {
                continue; // After a fault nothing is reported as persisted, even if a request succeeds.
            }
            if (_segments.Owns(completion))
            {
                if (_segments.Complete(completion, now) is { } error)
                {
                    SetFault($"The next journal segment could not be created: {error}");
                }
            }
            else if (_trimmer.Owns(completion))
            {
                _trimmer.Complete(completion, now);
            }
            else if (_writer.Complete(completion) is { } error)
            {
                SetFault(error);
            }
        }
    }

    private bool AnswerRead()
    {
        if (!_reports.AllPosted || !_mailboxes.Reads.TryTake(out var request))
        {
            return false;
        }
        _reports.Add(_reader.Answer(request));
        return true;
    }

    private void SetFault(string error)
    {
        var current = _segments.Current;
        _fault = string.Create(
            CultureInfo.InvariantCulture,
            $"{error} (segment {current.Number}, before offset {current.Position}). "
            + $"Records up to {_writer.SyncedUpTo} are durable; later ones were never acknowledged. The write is not "
            + $"retried, because after a failed sync the file can read back bytes that are not on the disk. Check the "
            + $"disk and start the node again; if the disk is defective, replace the member.");
    }

    private Instant NextTurn(Instant now)
    {
        var next = _segments.NextTurn(now);
        next = Instant.Min(next, _trimmer.NextTurn(now));
        next = Instant.Min(next, _writer.NextTurn(now));
        next = Instant.Min(next, _scrub.NextTurn);
        return _reports.AllPosted ? next : Instant.Min(next, now + EventRetryEvery);
    }
}
