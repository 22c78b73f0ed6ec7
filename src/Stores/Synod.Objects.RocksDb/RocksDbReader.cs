using Synod.Objects.RocksDb.Native;
using Synod.Objects.Storage;

namespace Synod.Objects.RocksDb;

/// <summary>Reads a column family, as it is now or as it was at a snapshot.</summary>
/// <param name="database">The database.</param>
/// <param name="guard">Reports damage.</param>
/// <param name="entries">The column family.</param>
/// <param name="isFrozen">Whether later writes are invisible.</param>
/// <param name="closed">Called once, when the reader is disposed.</param>
internal sealed class RocksDbReader(
    Database database, DamageGuard guard, RocksDbHandle entries, bool isFrozen, Action closed) : IMapReader
{
    private readonly RocksDbHandle _options = database.CreateReadOptions(isFrozen);
    private Action? _closed = closed;

    /// <inheritdoc/>
    public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
    {
        var bytes = key.ToArray();
        var found = guard.Run(() => database.Get(entries, _options, bytes));
        value = found;
        return found is not null;
    }

    /// <inheritdoc/>
    public bool TryFindFirst(ReadOnlySpan<byte> from, out MapEntry entry)
    {
        using var iterator = database.CreateIterator(entries, _options);
        iterator.Seek(from);
        return TryTake(iterator, out entry);
    }

    /// <inheritdoc/>
    public bool TryFindFirstKey(ReadOnlySpan<byte> from, out ReadOnlyMemory<byte> key)
    {
        using var iterator = database.CreateIterator(entries, _options);
        iterator.Seek(from);
        var exists = guard.Run(iterator.HasEntry);
        key = exists ? iterator.Key() : default;
        return exists;
    }

    /// <inheritdoc/>
    public bool TryFindLast(ReadOnlySpan<byte> upTo, out MapEntry entry)
    {
        using var iterator = database.CreateIterator(entries, _options);
        iterator.SeekForPrevious(upTo);
        return TryTake(iterator, out entry);
    }

    public IEnumerable<MapEntry> Scan(byte[] prefix)
    {
        using var iterator = database.CreateIterator(entries, _options);
        for (iterator.Seek(prefix); TryTake(iterator, out var entry) && entry.Key.Span.StartsWith(prefix);
            iterator.Next())
        {
            yield return entry;
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _closed, null) is { } once)
        {
            _options.Dispose();
            once();
        }
    }

    private bool TryTake(Iterator iterator, out MapEntry entry)
    {
        var exists = guard.Run(iterator.HasEntry);
        entry = exists ? new MapEntry(iterator.Key(), iterator.Value()) : default;
        return exists;
    }
}
