using Synod.Objects.Storage;
using Synod.Paxos;

namespace Synod.Objects.Transactions;

/// <summary>
/// The transactions that are not committed, with their locks. Each change is also written to the map, because a node on
/// disk does not see their commands again after a restart.
/// </summary>
internal sealed class TransactionBoard
{
    private readonly IOrderedMap _map;
    private readonly SortedDictionary<TransactionKey, OpenTransaction> _open = [];
    private readonly LockTable _locks = new();

    /// <summary>Reads the transactions that the map contains.</summary>
    public TransactionBoard(IOrderedMap map, ulong packedUpTo)
    {
        _map = map;
        var next = Keys.AllOpen;
        while (map.TryFindFirst(next, out var found) && found.Key.Span[0] == Keys.AllOpen[0])
        {
            var key = new TransactionKey(Keys.OidOf(found.Key.Span), Keys.TidOf(found.Key.Span));
            var open = OpenTransaction.Read(map, key, found.Value);
            var pieces = Keys.Pieces(key);
            for (var from = pieces; map.TryFindFirst(from, out var piece) && piece.Key.Span.StartsWith(pieces);
                from = [.. piece.Key.Span, 0])
            {
                Check.That(open.Pieces.TryAdd(Keys.PieceOf(piece.Key.Span), piece.Value));
            }
            Check.That(open.State is OpenState.Collecting or OpenState.Conflicting || open.TryReadOperations());
            _open.Add(key, open);
            if (open.State == OpenState.Voted)
            {
                var plan = new VotePlan(new ObjectTables(map), packedUpTo, open);
                Check.That(TryLock(open, plan.Writes, plan.Reads) && plan.Judge() is VoteGranted);
                open.Writes = plan.Planned;
            }
            else if (open.State == OpenState.Conflicting)
            {
                Check.That(TryLock(open, open.Conflicts, []));
            }
            MayContinue |= open.State == OpenState.Waiting; // The process may have ended before it could continue.
            next = [.. found.Key.Span, 0];
        }
    }

    /// <summary>All transactions, in the order of their keys.</summary>
    public IReadOnlyCollection<OpenTransaction> All => _open.Values;

    /// <summary>Whether something has changed since the last look at the transactions that wait.</summary>
    public bool MayContinue { get; set; }

    /// <summary>Returns a transaction, or null.</summary>
    public OpenTransaction? Find(TransactionKey key) => _open.GetValueOrDefault(key);

    /// <summary>Returns a transaction, and creates it if necessary.</summary>
    public OpenTransaction Open(TransactionKey key)
    {
        if (!_open.TryGetValue(key, out var open))
        {
            _open.Add(key, open = new OpenTransaction(_map, key));
        }
        return open;
    }

    /// <summary>Records a new state of a transaction.</summary>
    public static void Save(OpenTransaction open, MapChanges changes)
    {
        open.Step++;
        changes.Put(Keys.Open(open.Key), open.Header());
    }

    /// <summary>Removes a transaction and frees its locks.</summary>
    /// <param name="open">The transaction.</param>
    /// <param name="changes">Receives the removal.</param>
    /// <param name="keepsChunks">Whether committed objects use the chunks that it has uploaded.</param>
    public void Remove(OpenTransaction open, MapChanges changes, bool keepsChunks = false)
    {
        Free(open);
        MayContinue |= open.State == OpenState.Waiting; // Others had to wait behind it.
        _open.Remove(open.Key);
        changes.Delete(Keys.Open(open.Key));
        for (var piece = 0u; piece < open.Pieces.End; piece++)
        {
            changes.Delete(Keys.Piece(open.Key, piece)); // One by one: deleted ranges would slow down later reads.
        }
        if (!keepsChunks && open.Chunks > 0 && _map.TryFindFirst(Keys.Chunks(open.Key), out var chunk)
            && chunk.Key.Span.StartsWith(Keys.Chunks(open.Key)))
        {
            changes.DeletePrefix(Keys.Chunks(open.Key));
        }
    }

    /// <summary>Takes locks for a transaction that has none, unless it must wait.</summary>
    public bool TryLock(OpenTransaction open, IReadOnlyCollection<ulong> writes, IReadOnlyCollection<ulong> reads)
    {
        if (!_locks.TryTake(writes, reads, open.WaitingSince == 0 ? ulong.MaxValue : open.WaitingSince))
        {
            return false;
        }
        (open.LockedWrites, open.LockedReads) = ([.. writes], [.. reads]);
        return true;
    }

    /// <summary>Prevents that later transactions take the objects for which a transaction waits.</summary>
    public void Claim(OpenTransaction open, VotePlan plan) => _locks.Claim(plan.Writes, plan.Reads, open.WaitingSince);

    /// <summary>Frees all locks of a transaction.</summary>
    public void Free(OpenTransaction open)
    {
        MayContinue |= open.LockedWrites.Count + open.LockedReads.Count > 0;
        _locks.Free(open.LockedWrites, open.LockedReads);
        (open.LockedWrites, open.LockedReads, open.Writes) = ([], [], []);
    }

    /// <summary>
    /// Returns the transactions that wait, the oldest first. Those that cannot continue must claim their objects
    /// again.
    /// </summary>
    public IReadOnlyList<OpenTransaction> TakeWaiting()
    {
        MayContinue = false;
        _locks.ClearClaims();
        return [.. _open.Values.Where(static open => open.State == OpenState.Waiting)
            .OrderBy(static open => open.WaitingSince)];
    }

    /// <summary>Whether a transaction has locked an object.</summary>
    public bool IsLocked(ulong oid) => _locks.IsLocked(oid);
}
