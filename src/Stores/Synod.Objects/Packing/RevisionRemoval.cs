using Synod.Objects.Storage;

namespace Synod.Objects.Packing;

/// <summary>
/// Removes revisions that were replaced before the time of the last pack, in small steps between commands. Each replica
/// does it by itself, because no command depends on such revisions.
/// </summary>
internal sealed class RevisionRemoval(IOrderedMap map, ulong upTo)
{
    private readonly MapChanges _changes = new();
    private byte[]? _next = [.. Keys.FirstRevision];
    private bool _isAtTransactions;
    private ulong _lastOid;
    private ulong _lastTid;

    /// <summary>The time of the pack.</summary>
    public ulong UpTo => upTo;

    /// <summary>Examines the next entries.</summary>
    /// <returns>Whether there are more.</returns>
    public bool Step(int entries)
    {
        for (var i = 0; i < entries && _next is { } next; i++)
        {
            var kind = _isAtTransactions ? Keys.AllTransactions[0] : Keys.FirstRevision[0];
            if (!map.TryFindFirstKey(next, out var key) || key.Span[0] != kind)
            {
                _next = _isAtTransactions ? null : Keys.Transaction(0);
                _isAtTransactions = true;
                break; // Transactions are examined after their revisions are gone from the map.
            }
            if (!_isAtTransactions)
            {
                Examine(Keys.OidOf(key.Span), Keys.TidOf(key.Span));
            }
            else if (Keys.OidOf(key.Span) is var tid && tid > upTo)
            {
                _next = null;
                break;
            }
            else
            {
                Examine(tid);
            }
            _next = [.. key.Span, 0];
        }
        if (_next is null)
        {
            _changes.Put(Keys.Packed, BitConverter.GetBytes(upTo));
        }
        map.Write(_changes);
        _changes.Clear();
        return _next is not null;
    }

    /// <summary>If the revision was already the newest one at the time of the pack, the one before it can go.</summary>
    private void Examine(ulong oid, ulong tid)
    {
        if (tid <= upTo && oid == _lastOid && _lastTid != 0)
        {
            _changes.Delete(Keys.Revision(oid, _lastTid));
            RemoveBlob(oid, _lastTid);
        }
        (_lastOid, _lastTid) = (oid, tid <= upTo ? tid : 0);
    }

    private void RemoveBlob(ulong oid, ulong tid)
    {
        var tables = new ObjectTables(map);
        if (!tables.TryGetBlob(oid, tid, out var blob))
        {
            return;
        }
        _changes.Delete(Keys.Blob(oid, tid));
        // An undo can have used the same blob again.
        var next = Keys.Blob(oid, tid + 1);
        while (map.TryFindFirstKey(next, out var later) && later.Span.StartsWith(next.AsSpan(0, 9)))
        {
            if (tables.TryGetBlob(oid, Keys.TidOf(later.Span), out var other) && other == blob)
            {
                return;
            }
            next = [.. later.Span, 0];
        }
        _changes.DeletePrefix(Keys.ChunksOf(blob));
    }

    /// <summary>A transaction without revisions is forgotten.</summary>
    private void Examine(ulong tid)
    {
        var tables = new ObjectTables(map);
        if (tables.TryGetTransaction(tid, out var transaction)
            && !transaction.Oids.Any(oid => tables.TryGet(oid, tid, out _)))
        {
            _changes.Delete(Keys.Transaction(tid));
        }
    }
}
