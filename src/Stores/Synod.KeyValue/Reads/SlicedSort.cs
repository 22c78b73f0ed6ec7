namespace Synod.KeyValue.Reads;

/// <summary>
/// Gives out the items of an array in order, in slices. The first slices sort one run each, and the others merge the
/// runs. An array of one run needs one slice.
/// </summary>
internal sealed class SlicedSort<T>(T[] items, IComparer<T> order, int sliceItems)
{
    /// <summary>The position of the first remaining item of each run.</summary>
    private readonly PriorityQueue<int, T> _heads = new(order);
    private int _sorted;

    /// <summary>Runs the next slice. Returns whether it was the last one.</summary>
    public bool TryFinish(Action<T> take)
    {
        if (_sorted < items.Length)
        {
            var count = Math.Min(sliceItems, items.Length - _sorted);
            Array.Sort(items, _sorted, count, order);
            _heads.Enqueue(_sorted, items[_sorted]);
            _sorted += count;
        }
        for (var left = sliceItems; _sorted == items.Length && left > 0 && _heads.Count > 0; left--)
        {
            var at = _heads.Dequeue();
            take(items[at]);
            if (++at < items.Length && at % sliceItems != 0)
            {
                _heads.Enqueue(at, items[at]);
            }
        }
        return _heads.Count == 0;
    }
}
