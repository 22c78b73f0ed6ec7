using Synod.KeyValue.Versions;

namespace Synod.KeyValue.Reads;

/// <summary>
/// A read of an interval at one revision, which can pause between any two keys. If commands are applied during a pause,
/// the caller needs a <see cref="VersionHold"/>. Otherwise a compaction could remove versions of that revision.
/// </summary>
internal sealed class RangeScan(KeySpace space)
{
    private long _revision;
    private long _beganAt;
    private VersionOrder? _order;

    /// <summary>The best results so far. The last of them is on top, so a better one can replace it.</summary>
    private PriorityQueue<uint, Ranked>? _best;

    /// <summary>The results of a sorted read, from the last to the first.</summary>
    private VersionList? _reversed;
    private byte[]? _nextKey;
    private bool _hasWalked;
    private long _count;
    private long _passed;
    private int _emitted;

    /// <summary>Valid after the end of the read.</summary>
    public RangeResult Result { get; private set; }

    /// <summary>Whether the read needs memory for its results before it can emit the first one.</summary>
    public bool IsSorting { get; private set; }

    public void Begin(in RangeQuery query, long revision) =>
        (_revision, _beganAt, IsSorting, _nextKey, _hasWalked, _count, _passed, _emitted) =
        (revision, space.ReadRevision, query.IsSorted && !query.CountOnly, null, false, 0, 0, 0);

    /// <summary>Reads for about so many steps. Each call must pass the same query.</summary>
    /// <returns>Whether the read has ended.</returns>
    public bool TryFinish<TSink>(in RangeQuery query, ref TSink sink, long stepsMax)
        where TSink : IKeyValueSink, allows ref struct
    {
        var versions = space.Versions;
        var end = versions.Steps + Math.Min(stepsMax, long.MaxValue - versions.Steps);
        var limit = query.Limit > 0 ? query.Limit : long.MaxValue;
        _hasWalked = _hasWalked || TryWalk(in query, ref sink, limit, end);
        while (_best is { Count: > 0 } && _hasWalked && versions.Steps < end)
        {
            _reversed!.Add(_best.Dequeue());
        }
        if (!_hasWalked || _best is { Count: > 0 })
        {
            return false;
        }
        for (; _emitted < Math.Min(limit, _reversed?.Count ?? 0); _emitted++)
        {
            if (versions.Steps++ >= end)
            {
                return false;
            }
            RangeReader.Emit(space, in query, _reversed!.All[^(_emitted + 1)], ref sink);
        }
        Result = new RangeResult(StoreError.None, _beganAt, _count, _passed > limit);
        (_order, _best, _reversed) = (null, null, null);
        return true;
    }

    private bool TryWalk<TSink>(in RangeQuery query, ref TSink sink, long limit, long stepsEnd)
        where TSink : IKeyValueSink, allows ref struct
    {
        var (isNow, isSorted, isFiltered) = (_revision == space.VisibleRevision, query.IsSorted, query.IsFiltered);
        var rest = new KeyInterval(_nextKey is null ? query.Key : _nextKey, query.RangeEnd);
        var walk = new IntervalWalk(space, rest, isNow ? long.MaxValue : _revision) { StepsEnd = stepsEnd };
        while (walk.Next(out var number))
        {
            _count++;
            if (query.CountOnly || (isFiltered && !RangeReader.Passes(space, in query, number)))
            {
                continue;
            }
            if (++_passed <= limit && !isSorted)
            {
                RangeReader.Emit(space, in query, number, ref sink);
            }
            else if (isSorted)
            {
                Gather(in query, number, limit);
            }
            else if (isNow || query.NeedsNoCount)
            {
                // At the current revision the keys can be counted without a walk over the rest.
                _count = isNow ? space.LiveKeysIn(new KeyInterval(query.Key, query.RangeEnd)) : _count;
                return true;
            }
        }
        _nextKey = walk.PausedAt;
        return _nextKey is null;
    }

    private void Gather(in RangeQuery query, uint number, long limit)
    {
        _reversed ??= new VersionList();
        if (query.SortTarget == SortTarget.Key)
        {
            _reversed.Add(number); // The walk ascends, and the read descends.
            return;
        }
        _order ??= new VersionOrder(space, query.SortTarget, query.SortOrder == SortOrder.Descending);
        _best ??= new PriorityQueue<uint, Ranked>(_order);
        if (_best.Count < limit)
        {
            _best.Enqueue(number, _order.RankOf(number, _passed));
        }
        else
        {
            _best.EnqueueDequeue(number, _order.RankOf(number, _passed));
        }
    }
}
