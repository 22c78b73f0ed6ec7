using System.Collections.Immutable;

namespace Synod.Objects.Storage;

/// <summary>A map in memory, for small databases, tests and the simulator.</summary>
internal sealed class MemoryMap : IOrderedMap
{
    private volatile ImmutableSortedSet<MapEntry> _entries = ImmutableSortedSet.Create<MapEntry>(KeyOrder.Instance);

    /// <inheritdoc/>
    public bool IsPersistent => false;

    /// <inheritdoc/>
    public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value) => Frozen.TryGet(key, out value);

    /// <inheritdoc/>
    public bool TryFindFirst(ReadOnlySpan<byte> from, out MapEntry entry) => Frozen.TryFindFirst(from, out entry);

    /// <inheritdoc/>
    public bool TryFindFirstKey(ReadOnlySpan<byte> from, out ReadOnlyMemory<byte> key) => Frozen.TryFindFirstKey(from, out key);

    /// <inheritdoc/>
    public bool TryFindLast(ReadOnlySpan<byte> upTo, out MapEntry entry) => Frozen.TryFindLast(upTo, out entry);

    private View Frozen => new(_entries);

    /// <summary>Returns another map with the present content. The maps share the entries, so this is fast.</summary>
    public MemoryMap Copy() => new() { _entries = _entries };

    /// <inheritdoc/>
    public void Write(MapChanges changes)
    {
        ArgumentNullException.ThrowIfNull(changes);
        var entries = _entries.ToBuilder();
        foreach (var change in changes.All)
        {
            if (change.IsPrefix)
            {
                var from = new MapEntry(change.Key, default);
                while (IndexOfFirst(entries, from) is var place && place < entries.Count
                    && entries[place].Key.Span.StartsWith(change.Key))
                {
                    entries.Remove(entries[place]);
                }
                continue;
            }
            var entry = new MapEntry(change.Key, change.Value.GetValueOrDefault());
            entries.Remove(entry); // Add would keep an old entry with the same key.
            if (change.Value is not null)
            {
                entries.Add(entry);
            }
        }
        _entries = entries.ToImmutable();
    }

    /// <inheritdoc/>
    public IMapReader Freeze() => Frozen;

    /// <inheritdoc/>
    public IMapReader Share() => this;

    /// <inheritdoc/>
    public void Flush()
    {
    }

    /// <inheritdoc/>
    public IOrderedMap CreateEmpty() => new MemoryMap();

    /// <inheritdoc/>
    public void Replace()
    {
    }

    /// <inheritdoc/>
    public void Dispose()
    {
    }

    private static int IndexOfFirst(ImmutableSortedSet<MapEntry>.Builder entries, in MapEntry from)
    {
        var place = entries.IndexOf(from);
        return place < 0 ? ~place : place;
    }

    private sealed class View(ImmutableSortedSet<MapEntry> entries) : IMapReader
    {
        public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
        {
            var place = entries.IndexOf(new MapEntry(key.ToArray(), default));
            value = place < 0 ? default : entries[place].Value;
            return place >= 0;
        }

        public bool TryFindFirst(ReadOnlySpan<byte> from, out MapEntry entry)
        {
            var place = entries.IndexOf(new MapEntry(from.ToArray(), default));
            return TryTake(place < 0 ? ~place : place, out entry);
        }

        public bool TryFindFirstKey(ReadOnlySpan<byte> from, out ReadOnlyMemory<byte> key)
        {
            var exists = TryFindFirst(from, out var entry);
            key = entry.Key;
            return exists;
        }

        public bool TryFindLast(ReadOnlySpan<byte> upTo, out MapEntry entry)
        {
            var place = entries.IndexOf(new MapEntry(upTo.ToArray(), default));
            return TryTake(place < 0 ? ~place - 1 : place, out entry);
        }

        public void Dispose()
        {
        }

        private bool TryTake(int place, out MapEntry entry)
        {
            var exists = place >= 0 && place < entries.Count;
            entry = exists ? entries[place] : default;
            return exists;
        }
    }

    private sealed class KeyOrder : IComparer<MapEntry>
    {
        public static readonly KeyOrder Instance = new();

        public int Compare(MapEntry x, MapEntry y) => x.Key.Span.SequenceCompareTo(y.Key.Span);
    }
}
