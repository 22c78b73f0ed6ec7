using Synod.Contracts.Messages;
using Synod.Objects.Storage;
using Synod.Objects.Transactions;

namespace Synod.Objects.Packing;

/// <summary>
/// Prevents references to objects that a pack removes. A transaction with an old snapshot can use an object that a scan
/// could not reach. So the pack first marks such objects, and then seals all marks in one command. A use before that
/// command makes the pack scan again. A use after it is a conflict.
/// </summary>
/// <param name="map">The database.</param>
/// <param name="open">Returns the pickles of a record; null if records are pickles.</param>
internal sealed class GarbageMarks(IMapReader map, Func<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>? open = null)
{
    private readonly ObjectTables _tables = new(map);
    private readonly PickleReferences _references = new();

    private ulong LastScan => NumberAt(Keys.LastScan);

    /// <summary>Whether a transaction after a number may have written a marked object, or a reference to one.</summary>
    public bool AreUsedSince(ulong scan, ulong tid)
    {
        // Each replica removes packed transactions at its own pace, so they must not decide anything.
        if (tid < Progress.Read(map).PackedUpTo || tid > TransactionTime.Last)
        {
            return true;
        }
        for (; _tables.TryGetTransactionFrom(tid + 1, out var transaction); tid = transaction.Tid)
        {
            foreach (var oid in transaction.Oids)
            {
                if (_tables.TryGet(oid, transaction.Tid, out var revision) && HasMark(scan, Uses(oid, revision.Data)))
                {
                    return true;
                }
            }
        }
        return false;
    }

    internal bool TryMark(ref ByteReader reader, MapChanges changes)
    {
        var scan = reader.U64();
        if (reader.IsBad || scan < LastScan)
        {
            return false;
        }
        changes.Put(Keys.LastScan, ValueOf(scan));
        while (!reader.IsAtEnd)
        {
            var (oid, tid) = (reader.U64(), reader.U64());
            // Reachable objects can refer to a deleted one, and must stay writable.
            var isDeleted = _tables.NewestOf(oid, out var hasData) <= tid && !hasData;
            if (!reader.IsBad && !isDeleted && !_tables.IsRemoved(oid))
            {
                changes.Put(Keys.Mark(oid), ValueOf(scan, tid));
            }
        }
        return !reader.IsBad;
    }

    internal bool TrySeal(ref ByteReader reader, IEnumerable<OpenTransaction> transactions, MapChanges changes)
    {
        var (scan, checkedUpTo) = (reader.U64(), reader.U64());
        // A later scan has replaced marks, so a use of their objects would not be noticed.
        if (reader.IsBad || scan != LastScan || AreUsedSince(scan, checkedUpTo)
            || HasMark(scan, Uses(transactions.SelectMany(static each => each.Writes))))
        {
            return false;
        }
        changes.Put(Keys.Sealed(scan), ValueOf(checkedUpTo));
        return true;
    }

    /// <summary>Refuses a transaction that uses a removed object. Copies of other databases are not checked.</summary>
    internal VoteRefused? Judge(OpenTransaction transaction, VotePlan plan) =>
        LastScan == 0 || transaction.Operations.Exists(static each => each.Kind == OperationKind.Restore) ? null
        : Uses(plan.Planned).Where(_tables.IsRemoved)
            .Select(static oid => new VoteRefused(VoteRefusal.Removed, oid, 0, 0)).FirstOrDefault();

    private bool HasMark(ulong scan, IEnumerable<ulong> oids) => oids.Any(oid => NumberAt(Keys.Mark(oid)) == scan);

    private IEnumerable<ulong> Uses(IEnumerable<PlannedWrite> writes) =>
        writes.SelectMany(write => Uses(write.Oid, write.Data?.Invoke()));

    private ulong[] Uses(ulong oid, ReadOnlyMemory<byte>? data)
    {
        var record = data.GetValueOrDefault();
        _references.TryScan((open?.Invoke(record) ?? record).Span);
        return [oid, .. _references.Found];
    }

    private ulong NumberAt(byte[] key) => map.TryGet(key, out var value) ? new ByteReader(value).U64() : 0;

    private static ReadOnlyMemory<byte> ValueOf(params ReadOnlySpan<ulong> numbers)
    {
        var writer = new ByteWriter(numbers.Length * sizeof(ulong));
        foreach (var number in numbers)
        {
            writer.U64(number);
        }
        return writer.Memory;
    }
}
