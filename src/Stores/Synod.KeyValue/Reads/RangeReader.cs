using Synod.KeyValue.Versions;

namespace Synod.KeyValue.Reads;

/// <summary>Range reads over a key space.</summary>
internal sealed class RangeReader(KeySpace space)
{
    /// <summary>Reused by all reads that do not pause, so that they allocate nothing.</summary>
    private RangeScan? _spare;

    /// <summary>Reads an interval at the current or a past revision.</summary>
    /// <param name="query">What to read.</param>
    /// <param name="sink">Receives the keys.</param>
    /// <param name="stepsMax">The read pauses after about so many steps of <see cref="Apply.StoreWork"/>.</param>
    /// <param name="rest">Null if the read has ended. Otherwise it continues the read, and has the result.</param>
    /// <param name="began">When the request began, if it has a hold since then; null for now.</param>
    public RangeResult Read<TSink>(
        in RangeQuery query, ref TSink sink, long stepsMax, out RangeScan? rest, ReadPoint? began = null)
        where TSink : IKeyValueSink, allows ref struct
    {
        rest = null;
        var (now, compacted) = began ?? new(space.ReadRevision, space.CompactedRevision);
        var revision = query.Revision > 0 ? query.Revision : now;
        if (revision > now || revision < compacted)
        {
            return new RangeResult(revision > now ? StoreError.FutureRevision : StoreError.Compacted, now, 0, false);
        }
        var interval = new KeyInterval(query.Key, query.RangeEnd);
        var isNewest = revision == space.VisibleRevision;
        if (interval.IsPoint)
        {
            var number = space.Find(query.Key, isNewest ? long.MaxValue : revision);
            if (number != 0 && !query.CountOnly && Passes(space, in query, number))
            {
                Emit(space, in query, number, ref sink);
            }
            return new RangeResult(StoreError.None, now, number != 0 ? 1 : 0, false);
        }
        if (interval.IsEmpty || (query.CountOnly && isNewest))
        {
            return new RangeResult(StoreError.None, now, interval.IsEmpty ? 0 : space.LiveKeysIn(interval), false);
        }
        var scan = _spare ?? new RangeScan(space);
        _spare = null;
        scan.Begin(in query, revision);
        (_spare, rest) = scan.TryFinish(in query, ref sink, stepsMax) ? (scan, default(RangeScan)) : (null, scan);
        return scan.Result;
    }

    public static void Emit<TSink>(KeySpace space, in RangeQuery query, uint number, ref TSink sink)
        where TSink : IKeyValueSink, allows ref struct
    {
        var view = new KeyValueView(space, in space.Versions[number], query.KeysOnly) { Number = number };
        sink.Take(in view);
    }

    public static bool Passes(KeySpace space, in RangeQuery query, uint number)
    {
        var (modRevision, createRevision, _, _) = space.Versions.NumbersOf(in space.Versions[number]);
        return (query.MinModRevision == 0 || modRevision >= query.MinModRevision)
            && (query.MaxModRevision == 0 || modRevision <= query.MaxModRevision)
            && (query.MinCreateRevision == 0 || createRevision >= query.MinCreateRevision)
            && (query.MaxCreateRevision == 0 || createRevision <= query.MaxCreateRevision);
    }
}
