namespace Synod.Registers.Core;

/// <summary>An entry of a <see cref="KeyTable{T}"/>.</summary>
internal interface IKeyEntry<T>
{
    /// <summary>The key.</summary>
    ReadOnlyMemory<byte> Key { get; }

    /// <summary>The hash of the key.</summary>
    ulong Hash { get; }

    /// <summary>The next entry with the same place in the table. Only the table uses it.</summary>
    T? Next { get; set; }
}

/// <summary>
/// A hash table whose entries link to each other, so that adding one allocates nothing. It cannot be enumerated, so the
/// order of hashes has no effect.
/// </summary>
internal sealed class KeyTable<T>
    where T : class, IKeyEntry<T>
{
    private T?[] _buckets = new T?[64];

    /// <summary>The number of entries.</summary>
    public int Count { get; private set; }

    /// <summary>The entry of a key, or null.</summary>
    public T? Find(ulong hash, ReadOnlySpan<byte> key)
    {
        var entry = _buckets[PlaceOf(hash)];
        while (entry is not null && (entry.Hash != hash || !entry.Key.Span.SequenceEqual(key)))
        {
            entry = entry.Next;
        }
        return entry;
    }

    /// <summary>Adds an entry. The table must not contain its key.</summary>
    public void Add(T entry)
    {
        if (Count == _buckets.Length)
        {
            Grow();
        }
        Link(entry);
        Count++;
    }

    /// <summary>Removes an entry that is in the table.</summary>
    public void Remove(T entry)
    {
        ref var first = ref _buckets[PlaceOf(entry.Hash)];
        if (first == entry)
        {
            first = entry.Next;
        }
        else
        {
            var before = first!;
            while (before.Next != entry)
            {
                before = before.Next!;
            }
            before.Next = entry.Next;
        }
        entry.Next = null;
        Count--;
    }

    private int PlaceOf(ulong hash) => (int)(hash & (ulong)(_buckets.Length - 1));

    private void Link(T entry)
    {
        ref var first = ref _buckets[PlaceOf(entry.Hash)];
        entry.Next = first;
        first = entry;
    }

    private void Grow()
    {
        var old = _buckets;
        _buckets = new T?[old.Length * 2];
        foreach (var first in old)
        {
            var entry = first;
            while (entry is not null)
            {
                var next = entry.Next;
                Link(entry);
                entry = next;
            }
        }
    }
}
