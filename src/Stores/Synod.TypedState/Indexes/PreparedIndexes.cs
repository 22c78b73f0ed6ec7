using Synod.TypedState.Replication;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Indexes;

/// <summary>
/// Builds the indexes that members have announced, while commands go on. The transaction that adds one then only
/// follows the rows that have changed since. The entries are the same without it.
/// </summary>
internal sealed class PreparedIndexes
{
    private volatile Prepared[] _all = [];

    /// <summary>One thread calls it again and again. It also discards what is no longer awaited.</summary>
    /// <param name="rows">The present rows.</param>
    /// <param name="bytesMax">The limit of the state. An index is rarely larger than its table.</param>
    public void Prepare(Rows rows, long bytesMax)
    {
        var room = bytesMax - rows.Bytes;
        List<Prepared> all = [];
        var announced = InstanceShape.AllIn(rows).SelectMany(static each => each.Shape.Definitions ?? []);
        foreach (var definition in announced.DistinctBy(static each => each.Name))
        {
            var table = rows.TableOf(definition.Table);
            if (table.IndexOf(definition.Name) is null && table.RowsBytes <= room)
            {
                all.Add(new(Build(definition, table.Rows), table.Rows));
                room -= all[^1].Index.Bytes;
            }
        }
        _all = [.. all];
    }

    /// <summary>Any thread may call it.</summary>
    public StoredIndex Build(IndexDefinition definition, RowTree rows)
    {
        if (Array.Find(_all, each => each.Index.Definition.Name == definition.Name) is not var (index, before))
        {
            return StoredIndex.Of(definition, rows);
        }
        foreach (var (key, old) in before.Except(rows))
        {
            index = index.With(key, old, null);
        }
        foreach (var (key, row) in rows.Except(before))
        {
            index = index.With(key, null, row);
        }
        return index;
    }

    private sealed record Prepared(StoredIndex Index, RowTree Rows);
}
