namespace Synod.Server.Actions;

/// <summary>Divides the writes of an import or an undo into requests of limited size.</summary>
internal static class Batches
{
    /// <summary>An item above the limit of bytes is a batch of its own.</summary>
    /// <param name="items">They keep their order.</param>
    /// <param name="countMax">The most items of a batch.</param>
    /// <param name="bytesMax">The most bytes of a batch.</param>
    /// <param name="bytesOf">The size of an item.</param>
    /// <param name="belongTogether">Whether an item may join the batch that begins with another one.</param>
    public static IEnumerable<List<T>> Of<T>(
        IEnumerable<T> items, int countMax, long bytesMax, Func<T, long> bytesOf,
        Func<T, T, bool>? belongTogether = null)
    {
        List<T> batch = [];
        var bytes = 0L;
        foreach (var item in items)
        {
            var size = bytesOf(item);
            if (batch is [var first, ..]
                && (batch.Count == countMax || bytes + size > bytesMax || belongTogether?.Invoke(first, item) == false))
            {
                yield return batch;
                batch = [];
                bytes = 0;
            }
            batch.Add(item);
            bytes += size;
        }
        if (batch.Count > 0)
        {
            yield return batch;
        }
    }
}
