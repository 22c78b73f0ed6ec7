using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.TypedState.Indexes;
using Synod.TypedState.RequestIds;

namespace Synod.TypedState.Replication;

/// <summary>
/// The replica of a typed state: it commits the transactions whose rows have not changed. It runs no code of the
/// application. Its limits are constants or come with the transaction, because replicas with different limits would
/// diverge.
/// </summary>
internal sealed class RowStore
{
    /// <summary>The version of transactions and snapshots without ranges, indexes and ids.</summary>
    public const byte FirstFormat = 1;

    /// <summary>The version of transactions with ranges or a new index, and of snapshots with an index.</summary>
    public const byte IndexFormat = 2;

    /// <summary>The same with an index on an inner property.</summary>
    public const byte InnerIndexFormat = 3;

    /// <summary>The version of transactions and snapshots with an <see cref="IdTable"/>.</summary>
    public const byte IdFormat = 4;

    /// <summary>The bytes of remembered answers, each with <see cref="AnswerOverheadBytes"/>.</summary>
    public const int AnswersBytesMax = 32 << 20;

    /// <summary>After this many conflicts in a row, a writer gets priority.</summary>
    public const int ConflictsBeforePriority = 2;

    private const int AnswerOverheadBytes = 200;

    private readonly SortedSet<(ulong Stamp, RowKey Key)> _answers = [];
    private long _answersBytes;
    private ulong _rowsSum;

    /// <summary>
    /// The writer that commits next. Without it, the leader's own commands could always overtake a distant writer.
    /// Others pass when they have more conflicts, so a dead writer delays them only by that many attempts.
    /// </summary>
    private (ulong Writer, uint Conflicts) _priority;

    /// <summary>Any thread may read it.</summary>
    public Rows Rows { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); } = Rows.Empty;

    /// <summary>The highest format of the snapshot that it was built from, and of the transactions since.</summary>
    public byte SeenFormat { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    public PreparedIndexes Prepared { get; } = new();

    public ulong Sum => _rowsSum + (Rows.Ids?.Sum ?? 0)
        + SplitMix64.Mix(Rows.Revision + SplitMix64.Mix(_priority.Writer + _priority.Conflicts));

    public static ISnapshotBuilder Build(Func<RowStore, IStateMachine> finish) => new Builder(finish);

    /// <summary>The format that a data directory needs for such transactions and snapshots; null for any.</summary>
    public static int? DirectoryFormatOf(byte format) => format == IdFormat ? 9 : null;

    /// <summary>Whether a slice begins the snapshot of a typed state.</summary>
    public static bool IsFirstSlice(ReadOnlyMemory<byte> slice) => new ByteReader(slice).U64() == Cursor.Mark;

    /// <returns>Whether the transaction is committed.</returns>
    public bool Apply(Transaction next, ChangeLog log)
    {
        SeenFormat = Math.Max(SeenFormat, next.Format);
        var mustYield = next.Writer != _priority.Writer && next.Conflicts < _priority.Conflicts;
        var holds = next.HoldsIn(Rows);
        if (mustYield)
        {
            return holds && next.Writes.Count == 0;
        }
        if (holds && (next.Writes.Count == 0 || TryWrite(next, log)))
        {
            _priority = default;
            return true;
        }
        if (next.Conflicts + 1 >= ConflictsBeforePriority)
        {
            _priority = (next.Writer, next.Conflicts + 1);
        }
        return false;
    }

    public ISnapshotCursor OpenSnapshot() => new Cursor(Rows, _priority);

    private static ulong SumOf(RowKey key, Row row) => SplitMix64.Mix(
        SplitMix64.Mix(((ulong)key.Checksum << 32) | Crc32C.Of(row.Json, row.Upgrades)) + row.Stamp);

    /// <summary>A duplicate in a unique index is a conflict. The writer sees its cause in the next attempt.</summary>
    private bool TryWrite(Transaction next, ChangeLog log)
    {
        var rows = Rows with { Revision = Rows.Revision + 1 };
        List<StoredChange> changes = new(next.Writes.Count);
        foreach (var (key, row) in next.Writes)
        {
            changes.Add(new(key, rows.Find(key), row is null ? null : row with { Stamp = rows.Revision }));
            rows = rows.With(key, changes[^1].New, Prepared);
        }
        if (rows.HasIndexes && changes.Exists(change => rows.ViolationBy(change.Key) is not null))
        {
            return false;
        }
        var answersBytesMax = (long)AnswersBytesMax;
        if (next.Ids is { Added.Count: > 0 } ids)
        {
            var tick = IdClock.TickOf(rows);
            rows = rows with { Ids = rows.Ids ?? IdsOfAnswers(tick) };
            ids.ApplyTo(rows.Ids, tick);
            answersBytesMax = ids.Rules.AnswersBytesMax;
        }
        changes.ForEach(Count);
        while (_answersBytes > answersBytesMax)
        {
            var oldest = _answers.Min.Key;
            Count(new(oldest, rows.Find(oldest), null));
            rows = rows.With(oldest, null);
        }
        log.Append(rows.Revision, changes); // First, because a subscriber takes a later revision for a gap.
        Rows = rows;
        log.Appended?.Invoke();
        return true;
    }

    /// <summary>Otherwise the answers from before the gate would still be forgotten by their volume.</summary>
    private IdTable IdsOfAnswers(int tick)
    {
        var ids = new IdTable();
        foreach (var (_, key) in _answers)
        {
            ids.Add(IdChanges.IdOfAnswer(key.Key, Rows.Find(key)!, tick));
        }
        return ids;
    }

    private void Count(StoredChange change)
    {
        var (key, old, row) = change;
        if (old is not null)
        {
            _rowsSum -= SumOf(key, old);
            if (key.Table == RowKey.Answers)
            {
                _answers.Remove((old.Stamp, key));
                _answersBytes -= AnswerOverheadBytes + key.Bytes + old.Bytes;
            }
        }
        if (row is not null)
        {
            _rowsSum += SumOf(key, row);
            if (key.Table == RowKey.Answers)
            {
                _answers.Add((row.Stamp, key));
                _answersBytes += AnswerOverheadBytes + key.Bytes + row.Bytes;
            }
        }
    }

    /// <summary>
    /// The first record has the revision and the priority. Each further one is a row. The request ids come last, in
    /// rows of <see cref="RowKey.Ids"/>.
    /// </summary>
    private sealed class Cursor(Rows rows, (ulong Writer, uint Conflicts) priority) : ISnapshotCursor
    {
        /// <summary>Tells these snapshots from those of another state machine with the same name.</summary>
        public const ulong Mark = 0x5357_4F52_4550_5954;

        private const int IdsPerRecord = 256;

        private readonly IEnumerator<(RowKey Key, Row Row)> _rest =
            rows.All().Concat((rows.Ids?.Copy() ?? []).Chunk(IdsPerRecord).Select(RecordOf)).GetEnumerator();

        public long Written { get; private set; }

        public bool WriteSlice(ByteWriter into, int bytesMax)
        {
            var start = into.Length;
            if (Written == 0)
            {
                into.U64(Mark);
                into.U64(rows.Revision);
                into.U64(priority.Writer);
                into.U32(priority.Conflicts);
                Written++;
            }
            while (_rest.MoveNext())
            {
                var (key, row) = _rest.Current;
                key.Write(into);
                row.Write(into);
                into.U64(row.Stamp);
                Written++;
                if (into.Length - start >= bytesMax)
                {
                    return true;
                }
            }
            return false;
        }

        public void Close() => _rest.Dispose();

        private static (RowKey, Row) RecordOf(RememberedId[] ids)
        {
            var into = new ByteWriter();
            Array.ForEach(ids, id => id.Write(into));
            return (new(RowKey.Ids, ""), new(into.Span.ToArray(), 0));
        }
    }

    private sealed class Builder(Func<RowStore, IStateMachine> finish) : ISnapshotBuilder
    {
        private readonly RowStore _store = new();

        /// <summary>The rows of the table that is being read.</summary>
        private readonly List<(string Key, Row Row)> _table = [];
        private RowKey? _last;

        public long Taken { get; private set; }

        public string? Take(ReadOnlyMemory<byte> slice)
        {
            var reader = new ByteReader(slice);
            if (Taken == 0)
            {
                if (reader.U64() != Cursor.Mark)
                {
                    return "it belongs to another kind of state machine; register the typed one under a new name";
                }
                _store.Rows = Rows.Empty with { Revision = reader.U64() };
                _store._priority = (reader.U64(), reader.U32());
                Taken++;
            }
            for (; !reader.IsAtEnd; Taken++)
            {
                var (key, row) = (RowKey.Read(ref reader), Row.Read(ref reader) with { Stamp = reader.U64() });
                if (key.Table == RowKey.Ids)
                {
                    if (!TryAddIds(row.Json))
                    {
                        return "a record ends inside a request id";
                    }
                    continue;
                }
                if (!reader.IsBad && _last?.CompareTo(key) >= 0)
                {
                    return "its rows are out of order";
                }
                if (key.Table != _last?.Table)
                {
                    EndTable();
                }
                _last = key;
                _table.Add((key.Key, row));
                _store.Count(new(key, null, row));
            }
            return reader.IsBad ? "a slice ends inside a row" : null;
        }

        public IStateMachine? Finish()
        {
            EndTable();
            foreach (var (_, definition) in _store.Rows.Of(RowKey.Indexes).Between(null, null))
            {
                _store.Rows = _store.Rows.WithIndex(definition, exists: true);
                _store.SeenFormat = Math.Max(_store.SeenFormat, IndexDefinition.FormatOf(definition));
            }
            if (_store.Rows.Ids is not null)
            {
                _store.SeenFormat = IdFormat;
            }
            return Taken > 0 ? finish(_store) : null;
        }

        private bool TryAddIds(byte[] record)
        {
            var ids = _store.Rows.Ids ?? new IdTable();
            _store.Rows = _store.Rows with { Ids = ids };
            var reader = new ByteReader(record);
            do
            {
                ids.Add(RememberedId.Read(ref reader));
            }
            while (!reader.IsAtEnd);
            return !reader.IsBad;
        }

        private void EndTable()
        {
            if (_last is { Table: var name })
            {
                _store.Rows = _store.Rows.With(name, StoredTable.Of(_table));
                _table.Clear();
            }
        }
    }
}
