using RocksDbSharp;
using Synod.Objects.Storage;

namespace Synod.Objects.RocksDb;

/// <summary>Reads a column family, as it is now or as it was at a snapshot.</summary>
internal sealed class RocksDbReader : IMapReader
{
    private readonly RocksDbSharp.RocksDb _database;
    private readonly ColumnFamilyHandle _entries;
    private readonly DamageGuard _guard;
    private readonly Snapshot? _snapshot;
    private readonly ReadOptions _options = new();
    private Action? _closed;

    /// <param name="database">The database.</param>
    /// <param name="guard">Reports damage.</param>
    /// <param name="entries">The column family.</param>
    /// <param name="snapshot">What to read; null for the present state.</param>
    /// <param name="closed">Called once, when the reader is disposed.</param>
    public RocksDbReader(
        RocksDbSharp.RocksDb database, DamageGuard guard, ColumnFamilyHandle entries, Snapshot? snapshot,
        Action? closed = null)
    {
        (_database, _guard, _entries, _snapshot, _closed) = (database, guard, entries, snapshot, closed);
        if (snapshot is not null)
        {
            _options.SetSnapshot(snapshot);
        }
    }

    /// <inheritdoc/>
    public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
    {
        var bytes = key.ToArray();
        var found = _guard.Run(() => _database.Get(bytes, _entries, _options));
        value = found;
        return found is not null;
    }

    /// <inheritdoc/>
    public bool TryFindFirst(ReadOnlySpan<byte> from, out MapEntry entry)
    {
        using var iterator = _database.NewIterator(_entries, _options);
        return TryTake(iterator.Seek(from.ToArray()), out entry);
    }

    /// <inheritdoc/>
    public bool TryFindFirstKey(ReadOnlySpan<byte> from, out ReadOnlyMemory<byte> key)
    {
        using var iterator = _database.NewIterator(_entries, _options);
        var exists = HasEntry(iterator.Seek(from.ToArray()));
        key = exists ? iterator.Key() : default;
        return exists;
    }

    /// <inheritdoc/>
    public bool TryFindLast(ReadOnlySpan<byte> upTo, out MapEntry entry)
    {
        using var iterator = _database.NewIterator(_entries, _options);
        return TryTake(iterator.SeekForPrev(upTo.ToArray()), out entry);
    }

    public IEnumerable<MapEntry> Scan(byte[] prefix)
    {
        using var iterator = _database.NewIterator(_entries, _options);
        for (iterator.Seek(prefix); TryTake(iterator, out var entry) && entry.Key.Span.StartsWith(prefix);
            iterator.Next())
        {
            yield return entry;
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _closed, null) is { } closed)
        {
            _snapshot?.Dispose();
            closed();
        }
    }

    private bool TryTake(Iterator iterator, out MapEntry entry)
    {
        var isValid = HasEntry(iterator);
        entry = isValid ? new MapEntry(iterator.Key(), iterator.Value()) : default;
        return isValid;
    }

    /// <summary>An iterator also ends at an error. That must not look like the end of the entries.</summary>
    private bool HasEntry(Iterator iterator) => _guard.Run(() =>
    {
        Native.Instance.rocksdb_iter_get_error(iterator.Handle);
        return iterator.Valid();
    });
}
