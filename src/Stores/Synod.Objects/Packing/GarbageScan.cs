using Synod.Contracts.Messages;
using Synod.Objects.Storage;

namespace Synod.Objects.Packing;

/// <summary>
/// Finds objects that cannot be reached from the root, object 0, through any revision that packing keeps. It reads a frozen
/// state, so commits go on meanwhile.
/// </summary>
/// <param name="map">The frozen state.</param>
/// <param name="upTo">The time up to which the database is packed. Later objects are never garbage.</param>
/// <param name="open">Returns the pickles of a record that clients have compressed.</param>
internal sealed class GarbageScan(IMapReader map, ulong upTo, Func<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>? open = null)
{
    private readonly ObjectTables _tables = new(map);
    private readonly OidSet _reachable = new();
    private readonly PickleReferences _references = new();

    /// <summary>Lists the objects that no longer matter, with their newest revisions.</summary>
    /// <exception cref="UnreadableRecordException">The references of an object are not known.</exception>
    public IEnumerable<(ulong Oid, ulong Tid)> Find()
    {
        if (_tables.NewestOf(0, out _) == 0)
        {
            // Without a root, the program finds its objects in another way, so none is known to be unreachable.
            return [];
        }
        Mark(0);
        // Objects that were written after the time of the pack stay, so everything that they refer to must stay.
        foreach (var (oid, _, _) in AllObjects().Where(each => each.Tid > upTo))
        {
            Mark(oid);
        }
        // A deleted object needs no revision any more after its deletion is packed.
        return AllObjects().Where(each => each.Tid <= upTo && (!each.HasData || !_reachable.Contains(each.Oid)))
            .Select(static each => (each.Oid, each.Tid));
    }

    /// <summary>Splits objects into batches of limited revisions. An object with more is a batch by itself.</summary>
    internal IEnumerable<List<(ulong Oid, ulong Tid)>> Split((ulong Oid, ulong Tid)[] objects, int revisionsMax)
    {
        var (batch, revisions) = (new List<(ulong, ulong)>(), 0);
        foreach (var each in objects)
        {
            var own = _tables.RevisionKeysOf(each.Oid, each.Tid).Take(revisionsMax).Count();
            if (revisions + own > revisionsMax)
            {
                yield return batch;
                (batch, revisions) = ([], 0);
            }
            batch.Add(each);
            revisions += own;
        }
        yield return batch;
    }

    private IEnumerable<(ulong Oid, ulong Tid, bool HasData)> AllObjects() =>
        map.Scan(Keys.AllCurrent).Select(static entry =>
        {
            var reader = new ByteReader(entry.Value);
            return (Keys.OidOf(entry.Key.Span), reader.U64(), reader.Flag());
        });

    private void Mark(ulong start)
    {
        if (!_reachable.Add(start))
        {
            return;
        }
        var waiting = new Stack<ulong>([start]);
        while (waiting.TryPop(out var oid))
        {
            for (var before = ulong.MaxValue; _tables.TryGetBefore(oid, before, out var revision, out _);
                before = revision.Tid)
            {
                if (revision.Data is { } record && !_references.TryScan((open?.Invoke(record) ?? record).Span)
                    && start == 0)
                {
                    throw new UnreadableRecordException(oid, revision.Tid);
                }
                foreach (var reference in revision.Data is null ? [] : _references.Found)
                {
                    if (_reachable.Add(reference))
                    {
                        waiting.Push(reference);
                    }
                }
                if (revision.Tid <= upTo)
                {
                    break;
                }
            }
        }
    }
}
