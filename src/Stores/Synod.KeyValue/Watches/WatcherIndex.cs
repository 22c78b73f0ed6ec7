using Synod.Paxos;

namespace Synod.KeyValue.Watches;

/// <summary>
/// Finds the watchers of a key among those that are up to date. Watchers of single keys are in a hash table. Watchers
/// of ranges are in an array, ordered by first key, with an implicit tree of the highest ends. The tree is rebuilt on
/// demand. Adding and removing take constant time on average, because one event can pause very many watchers.
/// </summary>
internal sealed class WatcherIndex
{
    // The table is used only for lookups. It is never enumerated, so its order has no effect.
    private readonly Dictionary<ReadOnlyMemory<byte>, List<Watcher>> _singles = new(KeyComparer.Instance);
    private readonly Dictionary<ReadOnlyMemory<byte>, List<Watcher>>.AlternateLookup<ReadOnlySpan<byte>> _singlesBySpan;
    private readonly List<Watcher> _added = [];
    private List<Watcher> _ranges = [];

    // _reach[i] is the index of the range with the highest end in the subtree whose middle is i.
    private int[] _reach = [];

    /// <summary>The removals of ranges since the last rebuild, and the visits of their entries.</summary>
    private int _waste;

    public WatcherIndex() => _singlesBySpan = _singles.GetAlternateLookup<ReadOnlySpan<byte>>();

    /// <summary>The number of watchers.</summary>
    public int Count { get; private set; }

    private bool IsWasteful => _waste > (_ranges.Count + _added.Count) / 2;

    /// <summary>Adds a watcher.</summary>
    public void Add(Watcher watcher)
    {
        (Count, watcher.IsIndexed) = (Count + 1, true);
        if (!watcher.Range.IsSingle)
        {
            if (!watcher.HasEntry)
            {
                watcher.HasEntry = true;
                _added.Add(watcher);
            }
            return;
        }
        if (!_singles.TryGetValue(watcher.Range.First, out var same))
        {
            _singles[watcher.Range.First] = same = [];
        }
        watcher.PlaceInIndex = same.Count;
        same.Add(watcher);
    }

    /// <summary>Removes a watcher. It must be in the index.</summary>
    public void Remove(Watcher watcher)
    {
        Check.That(watcher.IsIndexed);
        (Count, watcher.IsIndexed) = (Count - 1, false);
        if (!watcher.Range.IsSingle)
        {
            _waste++;
            if (IsWasteful)
            {
                Rebuild();
            }
            return;
        }
        var same = _singles[watcher.Range.First];
        (same[watcher.PlaceInIndex] = same[^1]).PlaceInIndex = watcher.PlaceInIndex;
        same.RemoveAt(same.Count - 1);
        if (same.Count == 0)
        {
            _singles.Remove(watcher.Range.First);
        }
    }

    /// <summary>Adds every watcher whose range contains the key to <paramref name="found"/>.</summary>
    public void Find(ReadOnlySpan<byte> key, List<Watcher> found)
    {
        if (_singlesBySpan.TryGetValue(key, out var same))
        {
            found.AddRange(same);
        }
        if (_added.Count > 0 || IsWasteful)
        {
            Rebuild();
        }
        FindRanges(0, _ranges.Count, key, found);
    }

    private void FindRanges(int low, int high, ReadOnlySpan<byte> key, List<Watcher> found)
    {
        while (low < high)
        {
            var middle = low + (high - low) / 2;
            if (IsBelow(_ranges[_reach[middle]].Range, key))
            {
                return; // No range in this subtree reaches the key.
            }
            FindRanges(low, middle, key, found);
            var watcher = _ranges[middle];
            if (watcher.Range.First.Span.SequenceCompareTo(key) > 0)
            {
                return; // All further ranges start after the key.
            }
            _waste += watcher.IsIndexed ? 0 : 1;
            if (watcher.IsIndexed && !IsBelow(watcher.Range, key))
            {
                found.Add(watcher);
            }
            low = middle + 1;
        }
    }

    private static bool IsBelow(in WatchRange range, ReadOnlySpan<byte> key) =>
        !range.IsOpen && range.End.Span.SequenceCompareTo(key) <= 0;

    private static int CompareFirst(Watcher left, Watcher right) =>
        left.Range.First.Span.SequenceCompareTo(right.Range.First.Span);

    /// <summary>Merges the added ranges with the others, and drops the removed ones.</summary>
    private void Rebuild()
    {
        _added.Sort(CompareFirst);
        List<Watcher> merged = new(_ranges.Count + _added.Count);
        for (var (old, added) = (0, 0); old < _ranges.Count || added < _added.Count;)
        {
            var next = added == _added.Count || (old < _ranges.Count && CompareFirst(_ranges[old], _added[added]) <= 0)
                ? _ranges[old++] : _added[added++];
            next.HasEntry = next.IsIndexed;
            if (next.IsIndexed)
            {
                merged.Add(next);
            }
        }
        _added.Clear();
        (_ranges, _waste) = (merged, 0);
        if (_reach.Length < _ranges.Count)
        {
            _reach = new int[Math.Max(_ranges.Count, _reach.Length * 2)];
        }
        if (_ranges.Count > 0)
        {
            Rebuild(0, _ranges.Count);
        }
    }

    private int Rebuild(int low, int high)
    {
        var middle = low + (high - low) / 2;
        var highest = middle;
        if (low < middle)
        {
            highest = Further(highest, Rebuild(low, middle));
        }
        if (middle + 1 < high)
        {
            highest = Further(highest, Rebuild(middle + 1, high));
        }
        _reach[middle] = highest;
        return highest;
    }

    private int Further(int left, int right)
    {
        var (ofLeft, ofRight) = (_ranges[left].Range, _ranges[right].Range);
        var leftIsFurther =
            ofLeft.IsOpen || (!ofRight.IsOpen && ofLeft.End.Span.SequenceCompareTo(ofRight.End.Span) >= 0);
        return leftIsFurther ? left : right;
    }
}
