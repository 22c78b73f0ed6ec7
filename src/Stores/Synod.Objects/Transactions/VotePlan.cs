using Synod.Contracts;
using Synod.Objects.Storage;
using Synod.Paxos;

namespace Synod.Objects.Transactions;

/// <summary>Determines what a transaction locks and writes, and whether it may.</summary>
internal sealed class VotePlan
{
    /// <summary>The highest number of an object.</summary>
    public const ulong OidMax = long.MaxValue;

    private readonly ObjectTables _tables;
    private readonly ulong _packedUpTo;
    private readonly OpenTransaction _open;
    private readonly CommandPauses? _pauses;
    private readonly SortedDictionary<ulong, PlannedWrite> _writes = [];
    private readonly SortedDictionary<ulong, Operation> _stores = [];
    private readonly SortedSet<ulong> _undone = [];

    /// <summary>The place of each object's last write. In this order, a commit reads every piece only once.</summary>
    private readonly Dictionary<ulong, int> _places = [];

    public VotePlan(ObjectTables tables, ulong packedUpTo, OpenTransaction open, CommandPauses? pauses = null)
    {
        (_tables, _packedUpTo, _open, _pauses) = (tables, packedUpTo, open, pauses);
        var (writes, reads) = (new SortedSet<ulong>(open.Conflicts), new SortedSet<ulong>());
        foreach (var operation in open.Operations)
        {
            pauses?.Spend(Operation.Steps);
            if (operation.Kind == OperationKind.Check)
            {
                reads.Add(operation.Oid);
            }
            else if (operation.Kind != OperationKind.Undo)
            {
                writes.Add(operation.Oid);
            }
            else if (operation.Tid > packedUpTo && tables.TryGetTransaction(operation.Tid, out var undone))
            {
                // Replicas may still have packed transactions, or not.
                writes.UnionWith(undone.Oids);
            }
        }
        reads.ExceptWith(writes);
        (Writes, Reads) = (writes, reads);
    }

    /// <summary>The objects that the transaction writes.</summary>
    public IReadOnlyCollection<ulong> Writes { get; }

    /// <summary>The other objects that must not change.</summary>
    public IReadOnlyCollection<ulong> Reads { get; }

    /// <summary>What the transaction writes, after <see cref="Judge"/>.</summary>
    public IReadOnlyList<PlannedWrite> Planned =>
        [.. _writes.Values.OrderBy(write => _places.GetValueOrDefault(write.Oid))];

    /// <summary>Compares the transaction with the newest revisions. The caller holds all locks.</summary>
    public VoteResult Judge()
    {
        if (_open.DemandedTid > TransactionTime.Last)
        {
            return new VoteRefused(VoteRefusal.NumberTooHigh, 0, _open.DemandedTid, 0);
        }
        foreach (var (place, operation) in _open.Operations.Index())
        {
            _pauses?.Spend(Operation.Steps);
            if (operation.Data is not null)
            {
                _places[operation.Oid] = place;
            }
            if (Take(operation) is { } refused)
            {
                return refused;
            }
        }
        var conflicts = new List<StoreConflict>();
        foreach (var (oid, store) in _stores)
        {
            _pauses?.Spend(Operation.Steps);

            // An object without a revision accepts any number, because clients choose it freely for new objects.
            var newest = _tables.NewestOf(oid, out _);
            if (newest != 0 && newest != store.Tid)
            {
                conflicts.Add(new StoreConflict(oid, newest, store.Tid, store.Data?.Invoke() ?? default));
            }
        }
        return conflicts.Count > 0 ? new VoteConflicts(conflicts) : new VoteGranted([.. _undone]);
    }

    private VoteRefused? Take(in Operation operation)
    {
        var (oid, tid) = (operation.Oid, operation.Tid);
        if (oid > OidMax)
        {
            return new VoteRefused(VoteRefusal.NumberTooHigh, oid, 0, 0);
        }
        switch (operation.Kind)
        {
            case OperationKind.Store:
                _stores[oid] = operation; // The last one counts.
                _undone.Remove(oid);
                _writes[oid] = new PlannedWrite(oid, operation.Data, 0, _writes.GetValueOrDefault(oid).Blob);
                return null;
            case OperationKind.Restore:
                _writes[oid] = new PlannedWrite(oid, operation.Data, tid, _writes.GetValueOrDefault(oid).Blob);
                return null;
            case OperationKind.Blob:
                _writes[oid] = _writes.GetValueOrDefault(oid) with
                {
                    Oid = oid,
                    Blob = new BlobPlace(_open.Key, (uint)(tid >> 32), (uint)tid),
                };
                return null;
            case OperationKind.Undo:
                return Undo(tid);
            default:
                var newest = _tables.NewestOf(oid, out var hasData);
                if (!hasData)
                {
                    return new VoteRefused(VoteRefusal.Missing, oid, newest, tid);
                }
                if (newest != tid)
                {
                    return new VoteRefused(
                        operation.Kind == OperationKind.Check ? VoteRefusal.ReadConflict : VoteRefusal.DeleteConflict,
                        oid, newest, tid);
                }
                if (operation.Kind == OperationKind.Delete)
                {
                    _writes[oid] = new PlannedWrite(oid, null, 0, null);
                }
                return null;
        }
    }

    /// <summary>Gives every object of a transaction the content that it had before.</summary>
    private VoteRefused? Undo(ulong tid)
    {
        if (tid <= _packedUpTo || !_tables.TryGetTransaction(tid, out var undone) || undone.Info.IsPacked)
        {
            return new VoteRefused(VoteRefusal.NothingToUndo, 0, tid, 0);
        }
        foreach (var oid in undone.Oids)
        {
            _pauses?.Spend(Operation.Steps);
            _tables.TryGet(oid, tid, out var written);
            var newest = _tables.NewestOf(oid, out _);
            var present = _writes.TryGetValue(oid, out var planned) ? planned.Data?.Invoke()
                : _tables.TryGet(oid, newest, out var revision) ? revision.Data : null;
            var isUnchanged = newest == tid && !_writes.ContainsKey(oid);
            if (!isUnchanged && !HaveSameContent(present, written.Data))
            {
                return new VoteRefused(VoteRefusal.UndoConflict, oid, newest, tid);
            }
            _tables.TryGetBefore(oid, tid, out var before, out _);
            var source = before.DataTid == 0 ? before.Tid : before.DataTid;
            _writes[oid] = new PlannedWrite(
                oid, before.Data is null ? null : RecordOf(_tables, oid, before.Tid), before.Data is null ? 0 : source,
                _tables.TryGetBlob(oid, before.Tid, out var blob) ? blob : null);
            _stores.Remove(oid);
            _undone.Add(oid);
        }
        return null;
    }

    private static bool HaveSameContent(ReadOnlyMemory<byte>? x, ReadOnlyMemory<byte>? y) =>
        x is { } one && y is { } other ? one.Span.SequenceEqual(other.Span) : x is null && y is null;

    /// <summary>The revision stays until the commit, because a pack waits for transactions with an undo.</summary>
    private static LazyRecord RecordOf(ObjectTables tables, ulong oid, ulong tid) => () =>
    {
        Check.That(tables.TryGet(oid, tid, out var revision));
        return revision.Data.GetValueOrDefault();
    };
}
