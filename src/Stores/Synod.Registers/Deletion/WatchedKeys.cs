using Synod.Registers.Requests;

namespace Synod.Registers.Deletion;

/// <summary>
/// The registers that clients of this node watch. Keys with the same hash are not told apart, which only delays a removal.
/// </summary>
internal sealed class WatchedKeys
{
    /// <summary>Released watches are discarded when the table has grown to twice its size, plus this number.</summary>
    private const int ReleasedMax = 1024;

    private readonly SortedDictionary<ulong, List<(WatchRequest Request, long Rises)>> _watches = [];
    private int _countMax = ReleasedMax;

    /// <summary>The number of watches. Some may have been released.</summary>
    public int Count { get; private set; }

    /// <param name="hash">The hash of the key.</param>
    /// <param name="watch">The request.</param>
    /// <param name="rises">The present <see cref="Horizons.Rises"/>.</param>
    public void Add(ulong hash, WatchRequest watch, long rises = 0)
    {
        if (Count >= _countMax)
        {
            DiscardReleased();
        }
        if (!_watches.TryGetValue(hash, out var watches))
        {
            _watches.Add(hash, watches = []);
        }
        watches.Add((watch, rises));
        Count++;
    }

    public bool Contains(ulong hash) => HasOlder(hash, long.MaxValue);

    /// <summary>Whether a horizon has risen during a watch. Its register can then be removed unnoticed.</summary>
    public bool HasOlder(ulong hash, long rises)
    {
        if (rises > 0 && _watches.TryGetValue(hash, out var watches))
        {
            foreach (var watch in watches)
            {
                if (watch.Rises < rises && !watch.Request.IsReleased)
                {
                    return true;
                }
            }
        }
        return false;
    }

    private void DiscardReleased()
    {
        foreach (var (hash, watches) in _watches.ToList())
        {
            Count -= watches.RemoveAll(static watch => watch.Request.IsReleased);
            if (watches.Count == 0)
            {
                _watches.Remove(hash);
            }
        }
        _countMax = (2 * Count) + ReleasedMax;
    }
}
