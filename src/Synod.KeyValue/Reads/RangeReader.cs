using System.Numerics;
using Synod.KeyValue.Apply;
using Synod.KeyValue.Versions;
using Synod.Storage.Values;

namespace Synod.KeyValue.Reads;

/// <summary>Range reads over a key space.</summary>
internal sealed class RangeReader(KeySpace space)
{
    /// <summary>Fewer results, such as the first of a lock's queue, are selected without a copy of all.</summary>
    private const int NumberSortMin = 4;

    private readonly VersionList _gathered = new();

    /// <summary>Executes a range read; see <see cref="OrderedStore.Range"/>.</summary>
    public RangeResult Read<TSink>(in RangeQuery query, ref TSink sink)
        where TSink : IKeyValueSink, allows ref struct
    {
        var now = space.VisibleRevision;
        var error = Validate(query.Revision, now);
        if (error != StoreError.None)
        {
            return new RangeResult(error, now, 0, false);
        }
        var interval = new KeyInterval(query.Key, query.RangeEnd);
        var past = query.Revision > 0 && query.Revision != now;
        var revision = past ? query.Revision : long.MaxValue;
        if (interval.IsPoint)
        {
            return ReadPoint(in query, revision, now, ref sink);
        }
        if (interval.IsEmpty)
        {
            return new RangeResult(StoreError.None, now, 0, false);
        }
        if (query.CountOnly && !past)
        {
            return new RangeResult(StoreError.None, now, space.LiveKeysIn(interval), false);
        }
        return query.CountOnly || (!query.IsSorted && !query.IsFiltered)
            ? ReadInOrder(in query, interval, revision, now, ref sink)
            : ReadGathered(in query, interval, revision, now, ref sink);
    }

    /// <summary>Checks whether a revision can be read.</summary>
    public StoreError Validate(long revision, long now)
    {
        if (revision <= 0)
        {
            return StoreError.None;
        }
        if (revision > now)
        {
            return StoreError.FutureRevision;
        }
        return revision < space.CompactedRevision ? StoreError.Compacted : StoreError.None;
    }

    private RangeResult ReadPoint<TSink>(in RangeQuery query, long revision, long now, ref TSink sink)
        where TSink : IKeyValueSink, allows ref struct
    {
        var number = space.Find(query.Key, revision);
        if (number != 0 && !query.CountOnly && Passes(in query, number))
        {
            Emit(in query, number, ref sink);
        }
        return new RangeResult(StoreError.None, now, number != 0 ? 1 : 0, false);
    }

    private RangeResult ReadInOrder<TSink>(
        in RangeQuery query, KeyInterval interval, long revision, long now, ref TSink sink)
        where TSink : IKeyValueSink, allows ref struct
    {
        var past = revision != long.MaxValue;
        var limit = query.CountOnly ? 0 : query.Limit > 0 ? query.Limit : long.MaxValue;
        long count = 0;
        var walk = new IntervalWalk(space, interval, revision);
        while (walk.Next(out var number))
        {
            if (count < limit)
            {
                Emit(in query, number, ref sink);
            }
            else if (!past)
            {
                // At the current revision the keys can be counted without a walk over the rest.
                count = space.LiveKeysIn(interval);
                break;
            }
            if (++count > limit && query.NeedsNoCount)
            {
                break;
            }
        }
        return new RangeResult(StoreError.None, now, count, !query.CountOnly && count > limit);
    }

    private RangeResult ReadGathered<TSink>(
        in RangeQuery query, KeyInterval interval, long revision, long now, ref TSink sink)
        where TSink : IKeyValueSink, allows ref struct
    {
        _gathered.Clear();
        long count = 0;
        var walk = new IntervalWalk(space, interval, revision);
        while (walk.Next(out var number))
        {
            count++;
            if (Passes(in query, number))
            {
                _gathered.Add(number);
            }
        }
        var more = query.Limit > 0 && _gathered.Count > query.Limit;
        var emitted = more ? (int)query.Limit : _gathered.Count;
        if (query.IsSorted && !TrySort(query.SortTarget, query.SortOrder == SortOrder.Descending, emitted))
        {
            _gathered.Clear();
            return new RangeResult(StoreError.TooMuchWork, now, 0, false);
        }
        for (var index = 0; index < emitted; index++)
        {
            Emit(in query, _gathered.All[index], ref sink);
        }
        _gathered.Clear();
        return new RangeResult(StoreError.None, now, count, more);
    }

    /// <summary>Sorts the first results to the start. Returns false if that needs too much work.</summary>
    private bool TrySort(SortTarget target, bool isDescending, int count)
    {
        var all = _gathered.All;
        if (target == SortTarget.Key)
        {
            all.Reverse(); // They are gathered in ascending order.
            return true;
        }
        if (target != SortTarget.Value && count >= NumberSortMin)
        {
            space.Versions.Steps += (long)NumberSort.StepsPerVersion * all.Length;
            NumberSort.Sort(all, space.Versions, target, isDescending);
            return true;
        }
        long steps = all.Length;
        for (var index = 0; target == SortTarget.Value && index < all.Length; index++)
        {
            steps += 2 * StoreWork.StepsOfValue(space, in space.Versions[all[index]]);
        }
        steps *= 1 + BitOperations.Log2((uint)count);
        if (target == SortTarget.Value && steps > StoreWork.StepsMax)
        {
            return false;
        }
        space.Versions.Steps += steps;
        Sort(all, count, new VersionOrder(space, target, isDescending));
        return true;
    }

    private static void Sort(Span<uint> all, int count, VersionOrder order)
    {
        if (count < all.Length)
        {
            var first = new PriorityQueue<uint, uint>(count, Comparer<uint>.Create((a, b) => order.Compare(b, a)));
            foreach (var number in all[..count])
            {
                first.Enqueue(number, number);
            }
            foreach (var number in all[count..])
            {
                first.EnqueueDequeue(number, number);
            }
            for (var index = count - 1; index >= 0; index--)
            {
                all[index] = first.Dequeue();
            }
            return;
        }
        try
        {
            all.Sort(order);
        }
        catch (InvalidOperationException e) when (e.InnerException is DamagedValueException damage)
        {
            throw damage; // The sort wraps the exceptions of its comparer.
        }
    }

    private void Emit<TSink>(in RangeQuery query, uint number, ref TSink sink)
        where TSink : IKeyValueSink, allows ref struct
    {
        var view = new KeyValueView(space, in space.Versions[number], query.KeysOnly) { Number = number };
        sink.Take(in view);
    }

    private bool Passes(in RangeQuery query, uint number)
    {
        var (modRevision, createRevision, _, _) = space.Versions.NumbersOf(in space.Versions[number]);
        return (query.MinModRevision == 0 || modRevision >= query.MinModRevision)
            && (query.MaxModRevision == 0 || modRevision <= query.MaxModRevision)
            && (query.MinCreateRevision == 0 || createRevision >= query.MinCreateRevision)
            && (query.MaxCreateRevision == 0 || createRevision <= query.MaxCreateRevision);
    }
}
