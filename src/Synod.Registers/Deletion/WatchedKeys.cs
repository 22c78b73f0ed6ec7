using Synod.Registers.Requests;

namespace Synod.Registers.Deletion;

/// <summary>
/// The registers that clients of this node watch. Keys with the same hash are not told apart, which only delays a removal.
/// </summary>
internal sealed class WatchedKeys
{
    /// <summary>Released watches are discarded when the table has grown to twice its size, plus this number.</summary>
    private const int ReleasedMax = 1024;

    private readonly SortedDictionary<ulong, List<WatchRequest>> _watches = [];
    private int _countMax = ReleasedMax;

    /// <summary>The number of watches. Some may have been released.</summary>
    public int Count { get; private set; }

    public void Add(ulong hash, WatchRequest watch)
    {
        if (Count >= _countMax)
        {
            DiscardReleased();
        }
        if (!_watches.TryGetValue(hash, out var watches))
        {
            _watches.Add(hash, watches = []);
        }
        watches.Add(watch);
        Count++;
    }

    public bool Contains(ulong hash) =>
        _watches.TryGetValue(hash, out var watches) && watches.Exists(static watch => !watch.IsReleased);

    private void DiscardReleased()
    {
        foreach (var (hash, watches) in _watches.ToList())
        {
            Count -= watches.RemoveAll(static watch => watch.IsReleased);
            if (watches.Count == 0)
            {
                _watches.Remove(hash);
            }
        }
        _countMax = (2 * Count) + ReleasedMax;
    }
}
