namespace Synod.Objects.Client.Collections;

/// <summary>
/// The keys of one leaf that a transaction has read or changed, whether they exist or not. Several threads can read.
/// </summary>
internal sealed class UsedKeys<TKey>
    where TKey : notnull
{
    private readonly Lock _lock = new();
    private readonly SortedSet<TKey> _keys = new(KeyOrder<TKey>.Comparer);
    private readonly List<((bool IsSet, TKey? Key) From, (bool IsSet, TKey? Key) To)> _ranges = [];

    public void Add(TKey key)
    {
        lock (_lock)
        {
            _keys.Add(key);
        }
    }

    /// <summary>Adds the keys between two limits, both included.</summary>
    public void Add((bool IsSet, TKey? Key) from, (bool IsSet, TKey? Key) to)
    {
        lock (_lock)
        {
            _ranges.Add((from, to));
        }
    }

    public bool Contains(TKey key)
    {
        var order = KeyOrder<TKey>.Comparer;
        lock (_lock)
        {
            return _keys.Contains(key) || _ranges.Exists(range =>
                (!range.From.IsSet || order.Compare(range.From.Key, key) <= 0)
                && (!range.To.IsSet || order.Compare(key, range.To.Key) <= 0));
        }
    }
}
