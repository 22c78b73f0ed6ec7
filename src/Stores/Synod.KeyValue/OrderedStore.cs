using Synod.Contracts;
using Synod.KeyValue.Apply;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Outcomes;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Snapshots;
using Synod.KeyValue.Values;
using Synod.KeyValue.Versions;
using Synod.KeyValue.Watches;
using Synod.Paxos;

namespace Synod.KeyValue;

/// <summary>
/// The ordered multi-version key-value store. Keys are in byte order, and every change has a revision of the entire
/// store. It supports reads at the current and at past revisions, transactions, leases, and the event history for
/// watchers. Only one thread at a time may use it: the one that applies the log. Spans that reads return are in the
/// store's memory and are valid until the call returns.
/// </summary>
internal sealed partial class OrderedStore : IStateMachine, ITimedStateMachine, IPausingStateMachine
{
    /// <summary>
    /// The number of old events that each applied command reclaims after a compaction. A command usually creates fewer
    /// events, so old events are reclaimed faster than new ones are created. The work takes microseconds.
    /// </summary>
    public const int ReclaimedPerCommand = 64;

    /// <summary>The version of the snapshot format.</summary>
    private const byte SnapshotFormat = 2;

    /// <summary>The same slices behind the gate. With this number, 0.5.0 asks for a newer version.</summary>
    private const byte GateSnapshotFormat = 3;

    /// <summary>The first version of the snapshot format. It can still be read. Its leases have deadlines.</summary>
    private const byte FirstSnapshotFormat = 1;

    private readonly KeySpace _space;
    private readonly ValueOptions? _values;
    private readonly OutcomeMeter _meter = new();
    private readonly RangeReader _ranges;
    private readonly EventReader _events;
    private readonly OperationRunner _operations;
    private readonly TxnRunner _transactions;
    private readonly LeaseRunner _leases;
    private readonly FirstFormatLeases _firstFormatLeases;

    /// <summary>Creates an empty store at revision 1.</summary>
    public OrderedStore()
        : this(new KeySpace())
    {
    }

    internal OrderedStore(KeySpace space, ValueOptions? values = null)
    {
        (_space, _values) = (space, values);
        _ranges = new RangeReader(_space);
        _events = new EventReader(_space);
        _operations = new OperationRunner(_space, _ranges, _meter);
        _transactions = new TxnRunner(_space, _operations);
        _leases = new LeaseRunner(_space);
        _firstFormatLeases = new FirstFormatLeases(_space, _leases);
    }

    /// <summary>The revision of the last request that changed something; 1 in a new store.</summary>
    public long CurrentRevision => _space.Revision;

    /// <summary>The oldest revision that can be read; -1 before the first compaction.</summary>
    public long CompactedRevision => _space.CompactedRevision;

    /// <summary>
    /// The most bytes that an outcome may copy. This limit is local and not replicated. It affects only which answers
    /// this member can give.
    /// </summary>
    public long OutcomeBytesMax
    {
        get => _meter.BytesMax;
        set => _meter.BytesMax = value;
    }

    /// <summary>The number of existing keys.</summary>
    public long KeyCount => _space.Index.LiveKeys;

    /// <summary>Bytes in use that a compaction at the current revision would free.</summary>
    public long HistoryBytes => _space.HistoryBytes;

    /// <summary>Whether versions that compaction has made obsolete are still in memory.</summary>
    public bool HasWaste => _space.HasWaste;

    /// <summary>
    /// Whether <see cref="Reclaim"/> can free obsolete versions now. It cannot free versions that an open cursor needs.
    /// </summary>
    public bool CanReclaim => _space.CanReclaim;

    /// <summary>The number of puts since this object was created.</summary>
    public long Puts => _operations.Puts;

    /// <summary>The number of deletions, of single keys or of ranges, since this object was created.</summary>
    public long Deletes => _operations.Deletes;

    /// <summary>The memory of the store, and how much of it is in use.</summary>
    public StoreSize Size => new(
        _space.Bytes.AllocatedBytes + _space.Versions.AllocatedBytes + _space.Events.AllocatedBytes
            + _space.Index.AllocatedBytes + _space.Leases.AllocatedBytes,
        _space.Bytes.UsedBytes + _space.Versions.UsedBytes + _space.Index.UsedBytes
            + ((_space.Events.End - _space.Events.First) * sizeof(uint)),
        _space.Bytes.Arrays + _space.Versions.Arrays + _space.Events.Arrays + _space.Index.Arrays
            + _space.Leases.Arrays)
    {
        FileBytes = _space.Values.FileBytes,
        UsedFileBytes = _space.Values.FiledBytes,
    };

    /// <inheritdoc/>
    public Slot DurableUpTo => Slot.Zero;

    /// <inheritdoc/>
    public ulong? DecreeTime
    {
        get => _firstFormatLeases.Time;
        set => _firstFormatLeases.Time = value;
    }

    /// <summary>
    /// A running hash over the effects of all commands: each new version with its key, value, revisions and lease, each
    /// compaction with its revision, and the grant, checkpoints and end of each lease. Equal hashes mean the same
    /// effects in the same order. A command without an effect does not change the hash.
    /// </summary>
    public ulong EffectSum => _space.EffectSum;

    /// <inheritdoc/>
    public byte FormatVersion => Access.IsBehindGate ? GateSnapshotFormat : SnapshotFormat;

    /// <summary>The position after the last event. A watcher that starts here sees only new events.</summary>
    public EventPosition HistoryEnd => _events.End;

    CommandPauses IPausingStateMachine.Pauses => _space.Pauses;

    /// <inheritdoc/>
    /// <remarks>
    /// If the effect depends on a damaged value, this throws before any change. If only the outcome does, it is null.
    /// </remarks>
    public Outcome? Apply(Slot slot, ReadOnlySpan<byte> command, bool wantOutcome)
    {
        (_operations.DefersRanges, DefersNextRanges) = (DefersNextRanges, false);
        _space.Reclaim(ReclaimedPerCommand);
        _space.Values.Write();
        var error = CommandValidation.ValidateForApply(command);
        error = error == StoreError.None ? Authorize(command) : error;
        error = error == StoreError.None ? _space.Alarms.Validate(command) : error;
        StoreOutcome? outcome = null;
        if (error == StoreError.None)
        {
            _meter.Begin(Steps, readsNames: _operations.DefersRanges);
            _leases.Slot = slot;
            _space.Begin();
            outcome = CarryOut(command, wantOutcome, out error);
            _space.Commit();
            _space.AttachesKeys = false;
            if (_space.Pauses.IsLong)
            {
                LongCommandApplied?.Invoke(command);
            }
            if (_meter.IsExceeded)
            {
                return _meter.Damage is null ? TooLarge(StoreError.DoneWithoutAnswer, outcome) : null;
            }
        }
        return wantOutcome && error != StoreError.None ? new ErrorOutcome(_space.Revision, error) : outcome;
    }

    /// <summary>Executes a read-only transaction, without the log.</summary>
    /// <param name="command">
    /// A valid command for which <see cref="CommandValidation.IsReadOnly"/> is true. Other commands are refused.
    /// </param>
    public StoreOutcome ReadTransaction(ReadOnlySpan<byte> command) => ReadTransaction(command, null, 0)!;

    /// <summary>Begins the comparisons of a read-only transaction at the current revision.</summary>
    internal ComparisonScan BeginComparisons() => new(_space);

    /// <summary>Executes a read-only transaction at the revision of its comparisons.</summary>
    /// <returns>Null if the comparisons have paused after about so many steps. The next call continues them.</returns>
    internal StoreOutcome? ReadTransaction(ReadOnlySpan<byte> command, ComparisonScan? scan, long stepsMax)
    {
        (_operations.DefersRanges, DefersNextRanges) = (DefersNextRanges, false);
        var error = scan is { IsPaused: true } ? StoreError.None : ValidateRead(command);
        _meter.Begin(Steps, readsNames: _operations.DefersRanges);
        scan?.BeginSlice(stepsMax);
        var outcome = error == StoreError.None ? CarryOut(command, true, out error, scan) : null;
        if (scan is { IsPaused: true })
        {
            return null;
        }
        if (_meter.IsExceeded)
        {
            return _meter.Damage is { } damage ? throw damage
                : TooLarge(_meter.IsOverworked ? StoreError.TooMuchWork : StoreError.AnswerTooLarge, outcome);
        }
        return outcome ?? new ErrorOutcome(_space.Revision, error);
    }

    /// <summary>Reads an interval at the current or a past revision.</summary>
    /// <typeparam name="TSink">The type that receives the keys.</typeparam>
    /// <param name="query">What to read.</param>
    /// <param name="sink">Receives each key in the requested order.</param>
    public RangeResult Range<TSink>(in RangeQuery query, ref TSink sink)
        where TSink : IKeyValueSink, allows ref struct => Range(in query, ref sink, long.MaxValue, out _);

    /// <summary>Finds the position from which to read all events from a revision on.</summary>
    /// <param name="fromRevision">
    /// The first revision of interest. A future revision gives the end of the history.
    /// </param>
    /// <param name="position">The position of the first event.</param>
    /// <returns>False if the revision is older than <see cref="CompactedRevision"/>.</returns>
    public bool TryFindEvents(long fromRevision, out EventPosition position) =>
        _events.TryFind(fromRevision, out position);

    /// <summary>
    /// Reads events in order. The events of one revision always come in the same call. For a reader that is up to date
    /// this needs no search.
    /// </summary>
    /// <typeparam name="TSink">The type that receives the events.</typeparam>
    /// <param name="position">Where to start. It is moved to the position after the last event read.</param>
    /// <param name="sink">Receives the events.</param>
    /// <param name="eventsMax">After this many events the call stops at the end of the revision.</param>
    /// <returns>False if compaction has removed events at the position.</returns>
    public bool TryReadEvents<TSink>(ref EventPosition position, ref TSink sink, int eventsMax)
        where TSink : IEventSink, allows ref struct => _events.TryRead(ref position, ref sink, eventsMax);

    /// <inheritdoc cref="RevisionSearch.TryRun"/>
    internal bool TrySearch(RevisionSearch search, in WatchRange range, long fromRevision, int stepsMax) =>
        search.TryRun(_space, range, fromRevision, stepsMax);

    /// <summary>
    /// Raises the revision and compacts everything before it. A store that was restored from a backup needs this,
    /// because clients may already have seen higher revisions.
    /// </summary>
    /// <param name="count">How many revisions are skipped; 0 changes nothing.</param>
    public void SkipRevisions(long count) => _space.SkipRevisions(count);

    /// <summary>
    /// Clears all alarms. A store that is restored into a new cluster needs this, because the alarms name members of
    /// the old one.
    /// </summary>
    public void ForgetAlarms() => _space.Alarms.ForgetAll();

    /// <summary>
    /// Clears the leader of leases and its checkpoints, so that each lease starts with its full time. A store that is
    /// restored into a new cluster needs this, because the ballots of that cluster start again.
    /// </summary>
    public void ForgetLeaseLeader() => _space.Leases.ForgetLeader();

    /// <summary>
    /// Opens a cursor that writes the current state while commands are applied. The store keeps everything that the
    /// cursor needs until the cursor is closed.
    /// </summary>
    public StoreCursor OpenCursor() => new(_space);

    /// <inheritdoc/>
    ISnapshotCursor IStateMachine.OpenSnapshot() => OpenCursor();

    /// <inheritdoc/>
    ISnapshotBuilder? IStateMachine.BuildFromSnapshot(byte formatVersion) =>
        formatVersion is GateSnapshotFormat or SnapshotFormat or FirstSnapshotFormat
            ? new StoreInstaller(formatVersion == FirstSnapshotFormat)
            {
                Options = _values,
                Files = Files,
                Present = this,
            }
            : null;

    /// <summary>Opens a cursor like <see cref="OpenCursor"/> that reads in the order of revisions.</summary>
    public RevisionCursor OpenRevisionCursor() => new(_space);

    /// <summary>Adds the next part of the store to a history hash.</summary>
    /// <param name="hash">The hash so far.</param>
    /// <param name="versionsMax">How many keys and versions to add in this call, approximately.</param>
    public void Hash(HistoryHash hash, int versionsMax) => hash.Step(_space, versionsMax);

    /// <summary>Frees versions that compaction has made obsolete, without waiting for the next commands.</summary>
    /// <param name="eventsMax">The most old events to process.</param>
    /// <returns>Whether there is more to free.</returns>
    public bool Reclaim(int eventsMax)
    {
        _space.Reclaim(eventsMax);
        return _space.CanReclaim;
    }

    /// <summary>See <see cref="RangeReader.Read"/>.</summary>
    internal RangeResult Range<TSink>(in RangeQuery query, ref TSink sink, long stepsMax, out RangeScan? rest)
        where TSink : IKeyValueSink, allows ref struct => _ranges.Read(in query, ref sink, stepsMax, out rest);

    /// <inheritdoc cref="PutPreloader.Preload"/>
    internal void Preload(ReadOnlySpan<ReadOnlyMemory<byte>> commands) => PutPreloader.Preload(_space, commands);

    /// <inheritdoc cref="VersionTable.Steps"/>
    internal long Steps => _space.Versions.Steps;

    /// <summary>Counts the work of a sink, so that its read pauses earlier.</summary>
    internal void CountSteps(int steps) => _space.Versions.Steps += steps;

    /// <summary>Whether the effect of a command is within the limit of <see cref="StoreWork"/> now.</summary>
    internal bool IsLight(ReadOnlySpan<byte> command) => StoreWork.StepsOf(command, _space) <= StoreWork.StepsMax;

    internal bool Contains(ReadOnlySpan<byte> key) => _space.FindNow(key) != 0;

    /// <inheritdoc cref="KeySpace.RevisionThatFrees"/>
    internal long RevisionThatFrees(long bytes, bool countsFiles) => _space.RevisionThatFrees(bytes, countsFiles);

    /// <inheritdoc cref="KeySpace.BytesDeletedAtCompaction"/>
    internal long BytesDeletedAtCompaction() => _space.BytesDeletedAtCompaction();

    /// <summary>Gets each command that has delayed other clients.</summary>
    internal Action<ReadOnlySpan<byte>>? LongCommandApplied { get; set; }

    /// <summary>Whether the next outcome may contain a <see cref="DeferredRange"/>, and names for copies.</summary>
    internal bool DefersNextRanges { get; set; }

    /// <inheritdoc cref="SliceSizes"/>
    internal SliceSizes Slices
    {
        get => _operations.Slices;
        set => _operations.Slices = value;
    }

    /// <inheritdoc cref="SizeWalk.Step"/>
    internal bool Measure(SizeWalk walk, int versionsMax) => walk.Step(_space, versionsMax);

    /// <summary>The holds of answers that are read in pieces.</summary>
    internal VersionHolds Holds => _space.Holds;

    /// <summary>Reads one of the <see cref="OutcomeVersions"/> of the last command.</summary>
    internal KeyValueView KeyOf(uint version, bool withoutValue) =>
        new(_space, in _space.Versions[version], withoutValue) { Number = version };

    private StoreError ValidateRead(ReadOnlySpan<byte> command) =>
        CommandValidation.ValidateForApply(command) is not StoreError.None and var error ? error
            : !CommandValidation.IsReadOnly(command) ? StoreError.NotReadOnly
            : IsLight(command) ? StoreError.None : StoreError.TooMuchWork;

    private ErrorOutcome TooLarge(StoreError error, StoreOutcome? outcome) =>
        new(_space.Revision, error) { Uncopied = _meter.HasNamedAll ? outcome : null };

    private StoreOutcome? CarryOut(
        ReadOnlySpan<byte> command, bool wantOutcome, out StoreError error, ComparisonScan? scan = null)
    {
        var reader = new CommandReader(command);
        error = StoreError.None;
        switch (reader.Begin())
        {
            case CommandKind.Put:
                var put = reader.Put();
                error = _operations.Validate(in put, inTxn: false);
                return error == StoreError.None ? _operations.Put(in put, wantOutcome) : null;
            case CommandKind.DeleteRange:
                return _operations.Delete(reader.DeleteRange(), wantOutcome);
            case CommandKind.Txn:
                return _transactions.Run(reader, wantOutcome, out error, scan);
            case CommandKind.Compact:
                error = _space.Compact(reader.Compact());
                return error == StoreError.None && wantOutcome ? new CompactOutcome(_space.Revision) : null;
            case CommandKind.Access:
                error = _space.ChangeAccess(reader.Access());
                return error == StoreError.None && wantOutcome ? new AccessOutcome(_space.Revision) : null;
            case CommandKind.AlarmRaise:
                return CarryOutAlarm(CommandKind.AlarmRaise, reader.Alarm(), wantOutcome, out error);
            case CommandKind.AlarmClear:
                return CarryOutAlarm(CommandKind.AlarmClear, reader.Alarm(), wantOutcome, out error);
            default:
                return CarryOutLease(command, wantOutcome, out error);
        }
    }
}

/// <summary>The size of a store in memory.</summary>
/// <param name="AllocatedBytes">Bytes allocated from the runtime.</param>
/// <param name="UsedBytes">The part of these bytes that is in use.</param>
/// <param name="Arrays">The number of arrays. It determines the work of the garbage collector.</param>
internal readonly record struct StoreSize(long AllocatedBytes, long UsedBytes, int Arrays)
{
    /// <summary>The length of the files that have values of the store.</summary>
    public long FileBytes { get; init; }

    /// <summary>The part of these bytes that is in use.</summary>
    public long UsedFileBytes { get; init; }

    /// <summary>The bytes in memory and in files.</summary>
    public long TotalBytes => AllocatedBytes + FileBytes;

    /// <summary>The part of these bytes that is in use. The quota limits it.</summary>
    public long TotalUsedBytes => UsedBytes + UsedFileBytes;

    /// <summary>
    /// The one quota that clients see: <see cref="TotalUsedBytes"/> fills the same part of it as the store does of the
    /// fuller of its two quotas. So alerts and caches notice either.
    /// </summary>
    internal long QuotaOf(long memoryBytesMax, long totalBytesMax) => (long)Int128.Min(
        totalBytesMax, UsedBytes == 0 ? memoryBytesMax : (Int128)memoryBytesMax * TotalUsedBytes / UsedBytes);
}
