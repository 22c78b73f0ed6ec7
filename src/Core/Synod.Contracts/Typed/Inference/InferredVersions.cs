namespace Synod.Contracts.Typed;

/// <summary>What the <see cref="Registration"/> records for a state without the contract.</summary>
internal static class InferredVersions
{
    public static void Record(UnitOfWork work, UpkeepMembers members, List<(string Member, InstanceShape Shape)> all)
    {
        foreach (var format in work.Schema.Formats)
        {
            TableHistory.Of(work.Rows, format, work.Json).OutdatedResults.Refuse(work.Rows);
        }
        DescribeEarlierRows(work);
        // A member without a row can have any version.
        if (!members.All.Except(all.Select(static each => each.Member)).Any())
        {
            foreach (var format in work.Schema.Formats)
            {
                var known = all.Min(each => each.Shape.Find(format.Name)?.Upgrades.Length ?? 0);
                if (known > format.AgreedVersionIn(work.Rows))
                {
                    work.Put(new(RowKey.Formats, format.Name), ShapeJson.RowOfNumber(known));
                }
            }
        }
    }

    /// <summary>
    /// The releases up to 0.3.0 have not stored the roles of properties. The first later instance stores its own, so
    /// that the rows are protected from the next version even if no command writes their table.
    /// </summary>
    private static void DescribeEarlierRows(UnitOfWork work)
    {
        foreach (var format in work.Schema.Formats)
        {
            var table = work.Rows.Of(format.Table);
            var hasRows = format.Part is null ? table.Count > 0 : table.Find(format.Part) is not null;
            if (hasRows && (TableHistory.Of(work.Rows, format, work.Json).DescribedSince is null
                || OnlyDeletesProperties(format, work)))
            {
                var key = TableShape.KeyOf(format, work.Json);
                work.Reads.Add(key); // A command can store it meanwhile, and its revision must then stay.
                work.Put(key, ShapeJson.RowOf(TableShape.Of(format, work.Json)));
            }
        }
    }

    /// <summary>Without the shape of such a version, the next new property would look like a rename.</summary>
    private static bool OnlyDeletesProperties(RowFormat format, UnitOfWork work)
    {
        var own = TableShape.Of(format, work.Json);
        return work.Rows.Find(TableShape.KeyOf(format, work.Json)) is null
            && TableShape.StoredIn(work.Rows, format.Name).Any(each => each.Version == own.Version && HasAll(each));

        bool HasAll(TableShape earlier) => own.Checksum
            == (earlier with { Values = Array.FindAll(earlier.Values, each => own.Find(each.Path) != null) }).Checksum;
    }
}
