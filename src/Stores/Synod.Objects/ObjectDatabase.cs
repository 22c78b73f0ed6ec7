using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Objects.Packing;
using Synod.Objects.Storage;
using Synod.Objects.Transactions;
using Synod.Paxos;

namespace Synod.Objects;

/// <summary>
/// A database of objects with numbers and contents, which other objects refer to. It keeps old revisions, so that readers
/// see one state while others write. A transaction locks only its own objects, from its vote to its commit.
/// </summary>
/// <remarks>
/// The database implements the rules of ZODB's storages. Each command changes the map in atomic steps that contain its
/// slot. Votes that have waited for locks continue in steps of their own; a start after a crash repeats missing ones.
/// </remarks>
internal sealed class ObjectDatabase : IStoredStateMachine, IPausingStateMachine, IDisposable
{
    /// <summary>The most numbers that one command reserves.</summary>
    public const uint NewOidsMax = 100_000;

    /// <summary>The most pieces of a transaction.</summary>
    private const uint PiecesMax = 1_000_000;

    private readonly IOrderedMap _map;
    private readonly TransactionBoard _board;
    private readonly GarbageMarks _marks;
    private readonly Func<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>? _open;
    private readonly CommandPauses _pauses = new();
    private readonly MapChanges _changes = new();
    private readonly List<Action<IObjectObserver>> _events = [];
    private RevisionRemoval? _removal;
    private bool _isReplacement;

    /// <summary>Opens the database of a map.</summary>
    /// <param name="map">The map.</param>
    /// <param name="open">Returns the pickles of a record, alike on all replicas; null if records are pickles.</param>
    public ObjectDatabase(IOrderedMap map, Func<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>? open = null)
        : this(map, open, isReplacement: false)
    {
    }

    private ObjectDatabase(IOrderedMap map, Func<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>? open, bool isReplacement)
    {
        (_map, _open, _isReplacement) = (map, open, isReplacement);
        _marks = new GarbageMarks(map, open);
        Progress = Progress.Read(map);
        var flushed = map.TryGet(Keys.Flushed, out var value) ? BitConverter.ToUInt64(value.Span) : 0;
        DurableUpTo = map.IsPersistent ? Slot.Max(Progress.Slot, new Slot(flushed)) : Slot.Zero;
        _board = new TransactionBoard(map, Progress.PackedUpTo);
        ContinueWaiting();
    }

    /// <inheritdoc/>
    public Slot DurableUpTo { get; private set; }

    /// <inheritdoc/>
    public bool IsStored => _map.IsPersistent;

    /// <inheritdoc/>
    public ulong EffectSum => Progress.EffectSum;

    /// <inheritdoc/>
    public byte FormatVersion => 1;

    /// <summary>The numbers after the last command.</summary>
    public Progress Progress { get; private set; }

    /// <summary>The content after the last command.</summary>
    public ObjectTables Tables => new(_map);

    /// <summary>Gets the events of the database, or null.</summary>
    public IObjectObserver? Observer { get; set; }

    /// <summary>The transactions that are not committed.</summary>
    public IEnumerable<OpenTransactionInfo> OpenTransactions =>
        _board.All.Select(static open => new OpenTransactionInfo(open.Key, open.Step, open.State));

    /// <summary>Commands pause only before a step is saved, so loads see the tables of the last step.</summary>
    CommandPauses IPausingStateMachine.Pauses => _pauses;

    internal IEnumerable<PlannedWrite> VotedWrites => _board.All.SelectMany(static open => open.Writes);

    /// <summary>
    /// Removes some revisions that packing allows to remove. Call it from time to time, between commands.
    /// </summary>
    /// <param name="entries">How many entries to examine.</param>
    /// <returns>Whether there are more.</returns>
    public bool RemoveOldRevisions(int entries)
    {
        if (_removal is null || _removal.UpTo != Progress.PackedUpTo)
        {
            var done = _map.TryGet(Keys.Packed, out var value) ? BitConverter.ToUInt64(value.Span) : 0;
            if (done >= Progress.PackedUpTo)
            {
                return false;
            }
            _removal = new RevisionRemoval(_map, Progress.PackedUpTo);
        }
        var hasMore = _removal.Step(entries);
        _removal = hasMore ? _removal : null;
        return hasMore;
    }

    /// <summary>Whether a command can change what a load returns. A vote cannot.</summary>
    internal static bool MayChangeLoads(ReadOnlySpan<byte> command) => command is not [(byte)CommandKind.Add
        or (byte)CommandKind.AddChunk or (byte)CommandKind.Vote or (byte)CommandKind.Abort or (byte)CommandKind.Expire
        or (byte)CommandKind.Renew or (byte)CommandKind.NewOids, ..];

    /// <summary>Returns the present content, which later commands do not affect. Dispose it soon.</summary>
    public IMapReader Freeze() => _map.Freeze();

    /// <inheritdoc cref="IOrderedMap.Share"/>
    public IMapReader Share() => _map.Share();

    /// <inheritdoc/>
    public Outcome? Apply(Slot slot, ReadOnlySpan<byte> command, bool wantOutcome)
    {
        TakeEffect();
        Progress = Progress with { Slot = slot };
        var reader = new ByteReader(command.ToArray());
        var outcome = Run((CommandKind)reader.U8(), ref reader);
        Save();
        ContinueWaiting();
        return wantOutcome ? outcome : null;
    }

    /// <inheritdoc/>
    public ISnapshotCursor OpenSnapshot() => new SnapshotCursor(_map.Freeze());

    /// <inheritdoc/>
    public void Flush(Slot slot)
    {
        _changes.Put(Keys.Flushed, BitConverter.GetBytes(slot.Number));
        Save();
        _map.Flush();
        TakeEffect();
        DurableUpTo = IsStored ? slot : Slot.Zero;
    }

    /// <inheritdoc/>
    public ISnapshotBuilder? BuildFromSnapshot(byte formatVersion) => formatVersion == FormatVersion
        ? new SnapshotBuilder(_map.CreateEmpty(), map => new ObjectDatabase(map, _open, isReplacement: true)) : null;

    /// <inheritdoc/>
    public void Dispose() => _map.Dispose();

    private void TakeEffect()
    {
        if (_isReplacement)
        {
            _map.Replace();
            _isReplacement = false;
        }
    }

    private Outcome Run(CommandKind kind, ref ByteReader reader)
    {
        switch (kind)
        {
            case CommandKind.NewOids:
                var count = Math.Clamp(reader.U32(), 1, NewOidsMax);
                var first = Progress.LastOid + 1;
                Progress = (Progress with { LastOid = Progress.LastOid + count }).With(first, count);
                return new NewOids(first);
            case CommandKind.Pack:
                return new CommandDone(TryPack(reader.U64()) && !reader.IsBad);
            case CommandKind.Mark:
                return new CommandDone(_marks.TryMark(ref reader, _changes));
            case CommandKind.Seal:
                return new CommandDone(TrySeal(ref reader));
            case CommandKind.Collect:
                return new CommandDone(Collect(ref reader));
            case CommandKind.RestoreTransactions:
                return new CommandDone(TryRestore(ref reader));
            default:
                var key = new TransactionKey(reader.U64(), reader.U64());
                return new CommandDone(Run(kind, key, ref reader) && !reader.IsBad);
        }
    }

    private bool Run(CommandKind kind, TransactionKey key, ref ByteReader reader)
    {
        switch (kind)
        {
            case CommandKind.Add:
                return TryAdd(_board.Open(key), reader.U32(), reader.Bytes());
            case CommandKind.AddChunk:
                var blob = new BlobPlace(key, reader.U32(), 0);
                var uploading = _board.Open(key);
                _changes.Put(Keys.Chunk(blob, reader.U32()), reader.Bytes());
                uploading.Chunks++;
                TransactionBoard.Save(uploading, _changes);
                return true;
            case CommandKind.Vote:
                var open = _board.Open(key);
                if (open.State is OpenState.Voted or OpenState.Waiting)
                {
                    return false;
                }
                var isComplete = TryAdd(open, reader.U32(), reader.Bytes());
                open.DemandedTid = reader.U64();
                open.Info = TransactionInfo.Read(ref reader);
                if (!isComplete || reader.IsBad || !open.TryReadOperations(_pauses) || !open.HasAllChunks)
                {
                    End(open, new VoteRefused(VoteRefusal.Unknown, 0, 0, 0));
                    return false;
                }
                Vote(open);
                return true;
            case CommandKind.Commit:
                return TryCommit(key, reader.U64());
            case CommandKind.Abort:
                return _board.Find(key) is { } aborted && TryEnd(aborted);
            case CommandKind.Expire:
                return _board.Find(key) is { } idle && idle.Step == reader.U64() && Expire(idle);
            case CommandKind.Renew when _board.Find(key) is { } alive:
                TransactionBoard.Save(alive, _changes);
                return true;
            default:
                return false;
        }
    }

    /// <summary>Adds a piece of operations. The vote ends the transaction if one is missing.</summary>
    private bool TryAdd(OpenTransaction open, uint piece, ReadOnlyMemory<byte> operations)
    {
        if (open.State is OpenState.Voted or OpenState.Waiting || piece > PiecesMax
            || !open.Pieces.TryAdd(piece, operations))
        {
            return false;
        }
        _changes.Put(Keys.Piece(open.Key, piece), operations);
        TransactionBoard.Save(open, _changes);
        return true;
    }

    /// <summary>Votes on the transactions that wait, if one may continue. Each vote is a step of its own.</summary>
    private void ContinueWaiting()
    {
        while (_board.MayContinue)
        {
            foreach (var waiting in _board.TakeWaiting())
            {
                Vote(waiting);
                if (_changes.All.Count > 0)
                {
                    Save();
                }
            }
        }
    }

    private void Vote(OpenTransaction open)
    {
        _board.Free(open);
        var plan = new VotePlan(Tables, Progress.PackedUpTo, open, _pauses);
        if (!_board.TryLock(open, plan.Writes, plan.Reads))
        {
            if (open.State != OpenState.Waiting)
            {
                TakePlace(open);
                open.State = OpenState.Waiting;
                TransactionBoard.Save(open, _changes);
            }
            _board.Claim(open, plan);
            return;
        }
        var result = plan.Judge();
        result = result is VoteGranted ? _marks.Judge(open, plan) ?? result : result;
        if (result is VoteRefused)
        {
            End(open, result);
            return;
        }
        if (result is VoteConflicts { Conflicts: var conflicts })
        {
            _board.Free(open);
            open.Conflicts.UnionWith(conflicts.Select(static conflict => conflict.Oid));
            TakePlace(open); // If its next vote must wait, nobody who comes later gets the objects.
            Check.That(_board.TryLock(open, open.Conflicts, []));
            open.State = OpenState.Conflicting;
        }
        else
        {
            (open.State, open.Writes) = (OpenState.Voted, plan.Planned);
        }
        TransactionBoard.Save(open, _changes);
        Progress = Progress.With(open.Key.Number, (ulong)open.State);
        _events.Add(observer => observer.VoteEnded(open.Key, result));
    }

    private void TakePlace(OpenTransaction open)
    {
        if (open.WaitingSince == 0)
        {
            Progress = Progress with { Places = Progress.Places + 1 };
            open.WaitingSince = Progress.Places;
        }
    }

    private bool TryCommit(TransactionKey key, ulong now)
    {
        if (_board.Find(key) is not { State: OpenState.Voted } open)
        {
            return false;
        }
        var last = Progress.LastTid;
        var tid = open.DemandedTid > last ? open.DemandedTid : now > last ? now : TransactionTime.Next(last);
        var step = new CommitStep(_map, _changes, Progress, _pauses);
        var committed = step.Add(tid, open.Info, open.Writes);
        var blobs = open.Operations.Where(static each => each.Kind == OperationKind.Blob)
            .Select(each => (BlobPlace?)new BlobPlace(key, (uint)(each.Tid >> 32), (uint)each.Tid));
        foreach (var replaced in blobs.Except(open.Writes.Select(static write => write.Blob)))
        {
            _changes.DeletePrefix(Keys.ChunksOf(replaced.GetValueOrDefault()));
        }
        _board.Remove(open, _changes, keepsChunks: open.Writes.Any(write => write.Blob?.Upload == key));
        Progress = step.Progress;
        _events.Add(observer => observer.Committed(key, committed));
        return true;
    }

    /// <summary>Adds transactions of another database, if the caller knows the newest transaction.</summary>
    private bool TryRestore(ref ByteReader reader)
    {
        if (reader.U64() != Progress.LastTid
            || RestoredTransaction.ReadAll(ref reader, Progress.LastTid) is not { } restored
            || restored.SelectMany(static each => each.Writes).Any(write => _board.IsLocked(write.Oid)))
        {
            return false;
        }
        var step = new CommitStep(_map, _changes, Progress, _pauses);
        foreach (var (tid, info, writes) in restored)
        {
            var committed = step.Add(tid, info, writes);
            _events.Add(observer => observer.Committed(default, committed));
        }
        Progress = step.Progress;
        return true;
    }

    private bool Expire(OpenTransaction open)
    {
        if (open.State != OpenState.Conflicting)
        {
            return TryEnd(open);
        }
        // The client may still merge the objects, but others need not wait for it.
        _board.Free(open);
        open.State = OpenState.Collecting;
        TransactionBoard.Save(open, _changes);
        return true;
    }

    private bool TryEnd(OpenTransaction open)
    {
        _board.Remove(open, _changes);
        _events.Add(observer => observer.Ended(open.Key));
        return true;
    }

    private void End(OpenTransaction open, VoteResult result)
    {
        _board.Remove(open, _changes);
        _events.Add(observer => observer.VoteEnded(open.Key, result));
    }

    /// <summary>
    /// Moves the time up to which old revisions can be removed. Not while a transaction with an undo is about to commit,
    /// because it needs old revisions.
    /// </summary>
    private bool TryPack(ulong upTo)
    {
        if (_board.All.Any(static open => open.State == OpenState.Voted
            && open.Operations.Exists(static operation => operation.Kind == OperationKind.Undo)))
        {
            return false;
        }
        // The clock of the client may be ahead, and later transactions can still be undone.
        var packed = Math.Max(Progress.PackedUpTo, Math.Min(upTo, Progress.LastTid));
        Progress = (Progress with { PackedUpTo = packed }).With(packed);
        _board.MayContinue = true; // An undo that waits has nothing to undo any more.
        return true;
    }

    private bool TrySeal(ref ByteReader reader)
    {
        if (!_marks.TrySeal(ref reader, _board.All, _changes))
        {
            return false;
        }
        Progress = Progress.With(Progress.Slot.Number);
        _events.Add(static observer => observer.Packed());
        return true;
    }

    private bool Collect(ref ByteReader reader)
    {
        while (!reader.IsAtEnd)
        {
            var (oid, tid) = (reader.U64(), reader.U64());
            if (!reader.IsBad && Tables.NewestOf(oid, out var hasData) == tid && !_board.IsLocked(oid))
            {
                Tables.Delete(_changes, oid);
                Progress = (Progress with { Objects = Progress.Objects - (hasData ? 1 : 0) }).With(oid, tid);
            }
        }
        return !reader.IsBad;
    }

    /// <summary>Writes the changes of a step, and reports its events.</summary>
    private void Save()
    {
        Progress.Put(_changes);
        _map.Write(_changes);
        _changes.Clear();
        if (Observer is { } observer)
        {
            _events.ForEach(report => report(observer));
        }
        _events.Clear();
    }
}

/// <summary>A transaction that is not committed.</summary>
/// <param name="Key">Its key.</param>
/// <param name="Step">The number of its last step. If it does not change for long, the process has ended.</param>
/// <param name="State">Its state.</param>
internal readonly record struct OpenTransactionInfo(TransactionKey Key, ulong Step, OpenState State);
