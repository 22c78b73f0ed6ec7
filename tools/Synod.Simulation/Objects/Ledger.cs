using System.Buffers.Binary;
using Synod.Objects;
using Synod.Objects.Storage;
using Synod.Simulation.Judges;

namespace Synod.Simulation.Objects;

/// <summary>
/// All committed transactions in their order, as the first node has applied them, and what the clients wanted. It
/// judges each commit, each read, and the final state of each node.
/// </summary>
internal sealed class Ledger(Verdicts verdicts)
{
    private readonly List<ulong> _tids = [];
    private readonly List<CommittedTransaction> _transactions = [];
    private readonly Dictionary<ulong, List<Revision>> _revisions = [];
    private readonly Dictionary<ulong, IntendedTransaction> _intended = [];
    private readonly HashSet<ulong> _acknowledged = [];
    private readonly HashSet<ulong> _reserved = [];

    /// <summary>The number of committed transactions.</summary>
    public int Count => _tids.Count;

    public ulong Last => _tids.Count == 0 ? 0 : _tids[^1];

    public void Intend(IntendedTransaction transaction) => _intended.Add(transaction.Number, transaction);

    public IntendedTransaction IntentOf(TransactionKey key) => _intended[key.Number];

    /// <summary>A client was told that its transaction is committed.</summary>
    public void Acknowledge(ulong number) => _acknowledged.Add(number);

    /// <summary>A client got numbers for new objects.</summary>
    public void Reserve(ulong first, int count)
    {
        for (var oid = first; oid < first + (ulong)count; oid++)
        {
            if (!_reserved.Add(oid))
            {
                verdicts.Add("new numbers", $"{oid} was reserved twice");
            }
        }
    }

    /// <summary>The first transaction after another one; 0 if there is none.</summary>
    public ulong NextAfter(ulong tid)
    {
        var place = _tids.BinarySearch(tid + 1);
        place = place < 0 ? ~place : place;
        return place < _tids.Count ? _tids[place] : 0;
    }

    /// <summary>The newest revision of an object that is older than a transaction.</summary>
    public Revision Newest(ulong oid, ulong before) =>
        _revisions.TryGetValue(oid, out var all) ? all.FindLast(revision => revision.Tid < before) : default;

    /// <summary>A node has committed a transaction.</summary>
    public void Committed(string node, CommittedTransaction transaction, ObjectTables tables)
    {
        CatchUp(tables);
        var place = _tids.BinarySearch(transaction.Tid);
        var number = IntendedTransaction.NumberOf(transaction);
        if (place < 0 || IntendedTransaction.NumberOf(_transactions[place]) != number)
        {
            verdicts.Add("order", $"{node} has committed {transaction.Tid:x}, and others have not");
        }
    }

    /// <summary>Takes over what was committed while no node could report it.</summary>
    public void CatchUp(ObjectTables tables)
    {
        while (tables.TryGetTransactionFrom(Last + 1, out var next))
        {
            Judge(next, tables);
            _tids.Add(next.Tid);
            _transactions.Add(next);
            foreach (var oid in next.Oids)
            {
                tables.TryGet(oid, next.Tid, out var revision);
                _revisions.TryAdd(oid, []);
                _revisions[oid].Add(revision);
            }
            var sum = _revisions.Values.Sum(static all => IntendedTransaction.BalanceOf(all[^1].Data));
            if (sum != 0)
            {
                verdicts.Add("sum", $"after {next.Tid:x} the accounts contain {sum}");
            }
        }
    }

    /// <summary>Snapshot isolation: a client reads what was current right before a transaction.</summary>
    public void JudgeRead(ulong oid, ulong before, LoadedRevision read)
    {
        var right = Newest(oid, before);
        if (!AreEqual(read.Data, right.Data) || (right.Data is not null && read.Tid != right.Tid))
        {
            verdicts.Add(
                "isolation", $"object {oid} before {before:x} is of {right.Tid:x}, and that of {read.Tid:x} was read");
        }
    }

    /// <summary>Every node has every transaction with all its parts, and nothing else.</summary>
    public void Close(string node, ObjectDatabase database)
    {
        var tables = database.Tables;
        foreach (var transaction in _transactions.Where(each => each.Tid > database.Progress.PackedUpTo))
        {
            if (!tables.TryGetTransaction(transaction.Tid, out var found) || !found.Oids.SequenceEqual(transaction.Oids)
                || !found.Oids.All(oid => tables.TryGet(oid, found.Tid, out _)))
            {
                verdicts.Add("completeness", $"{node} has not all of {transaction.Tid:x}");
            }
        }
        foreach (var (oid, revisions) in _revisions)
        {
            var packed = Newest(oid, database.Progress.PackedUpTo + 1).Tid;
            if (tables.NewestOf(oid, out _) != revisions[^1].Tid || (packed != 0 && !tables.TryGet(oid, packed, out _)))
            {
                verdicts.Add("completeness", $"{node} has not all revisions of object {oid} since the last pack");
            }
        }
        var committed = _transactions.Select(IntendedTransaction.NumberOf).ToHashSet();
        foreach (var lost in _acknowledged.Where(number => !committed.Contains(number)))
        {
            verdicts.Add("completeness", $"the acknowledged transaction {lost} is lost");
        }
        using var map = database.Freeze();
        for (var next = "o"u8.ToArray(); map.TryFindFirstKey(next, out var key); next = [.. key.Span, 0])
        {
            // The keys of open transactions, their pieces, and chunks of blobs contain the number of a transaction.
            var isRest = key.Span[0] is (byte)'o' or (byte)'p' || (key.Span[0] == 'x'
                && !committed.Contains(BinaryPrimitives.ReadUInt64BigEndian(key.Span[(1 + sizeof(ulong))..])));
            if (isRest)
            {
                verdicts.Add("rests", $"{node} keeps a part of a transaction that was not committed");
            }
        }
    }

    private void Judge(CommittedTransaction transaction, ObjectTables tables)
    {
        var intended = _intended[IntendedTransaction.NumberOf(transaction)];
        var undoes = intended.Undoes;
        IEnumerable<ulong> oids = undoes == 0 ? intended.Writes.Keys : _transactions[_tids.BinarySearch(undoes)].Oids;
        if (!transaction.Oids.SequenceEqual(oids))
        {
            verdicts.Add("completeness", $"{transaction.Tid:x} has written only a part of its objects");
        }
        foreach (var oid in transaction.Oids)
        {
            var before = Newest(oid, transaction.Tid);
            tables.TryGet(oid, transaction.Tid, out var written);
            if (!AreEqual(written.Data, undoes == 0 ? intended.Writes[oid].Data : Newest(oid, undoes).Data))
            {
                verdicts.Add("completeness", $"{transaction.Tid:x} has written something else to object {oid}");
            }
            var isBased = undoes == 0 ? before.Tid == intended.Writes[oid].Seen
                : AreEqual(before.Data, Newest(oid, undoes + 1).Data);
            if (!isBased)
            {
                verdicts.Add("first committer", $"{transaction.Tid:x} has not seen {before.Tid:x} of object {oid}");
            }
        }
        foreach (var (oid, seen) in intended.Checks)
        {
            if (Newest(oid, transaction.Tid).Tid != seen)
            {
                verdicts.Add("checked reads", $"{transaction.Tid:x} has read {seen:x} of object {oid}, not the last");
            }
        }
        for (var chunk = 0u; chunk < intended.Chunks; chunk++)
        {
            var stored = tables.BlobChunk(transaction.Oids[0], transaction.Tid, chunk);
            if (!stored.Span.SequenceEqual(intended.Chunk(chunk)))
            {
                verdicts.Add("completeness", $"chunk {chunk} of a blob of {transaction.Tid:x} is missing");
            }
        }
    }

    private static bool AreEqual(ReadOnlyMemory<byte>? x, ReadOnlyMemory<byte>? y) =>
        x is { } one && y is { } other ? one.Span.SequenceEqual(other.Span) : x is null && y is null;
}
