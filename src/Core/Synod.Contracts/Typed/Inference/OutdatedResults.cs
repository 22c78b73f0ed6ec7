using System.Text.Json.Nodes;

namespace Synod.Contracts.Typed;

/// <summary>
/// Stops a version that would take outdated results for data. With the release 0.4.0, a version that lacks a calculated
/// property keeps its result while it changes the row. Nothing in the row shows that.
/// </summary>
/// <remarks>
/// A stopped version records no shape. So a recorded shape that stores the property is of a version that already works
/// with those values, and must go on.
/// </remarks>
internal sealed class OutdatedResults
{
    private readonly string _table;
    private readonly UpgradeShape[] _upgrades;
    private readonly string[] _paths;

    /// <param name="own">The table in this version.</param>
    /// <param name="stored">The shapes of its rows, with the names of this version.</param>
    /// <param name="format">Has the code of its upgrades.</param>
    /// <param name="rows">The present state.</param>
    public OutdatedResults(TableShape own, IEnumerable<TableShape> stored, RowFormat format, Rows rows)
    {
        _table = own.Name;
        _upgrades = own.Upgrades;
        var earlier = stored.Where(shape => shape.Version <= own.Version).ToList();
        var recorded = earlier.Max(static shape => (int?)shape.Version) ?? 0;
        _paths =
        [
            .. from value in own.Values
               where value.IsData && RowPath.NameOf(value.Path) is not null
               where !earlier.Exists(shape => Stores(shape, value.Path))
               where earlier.Exists(shape => Calculates(shape, value)) && earlier.Exists(shape => Lacks(shape, value))
               where !IsSetByUpgrade(value.Path)
               select value.Path,
        ];

        // A function for a whole object can have another purpose, so it is tried on the rows.
        bool IsSetByUpgrade(string path)
        {
            var functions = _upgrades.Skip(recorded).Where(each => each.IsFunction && each.Covers(path)).ToList();
            return functions.Exists(function => function.Pattern == path)
                || (functions.Count > 0 && !RowsOf(format, rows).Any(row => PassesResultOn(row, path, format)));
        }
    }

    /// <exception cref="StateFormatException">This version is the first that stores such a property.</exception>
    public void Refuse(Rows rows)
    {
        foreach (var path in _paths)
        {
            if (!IsStoredByMember(path, rows))
            {
                throw new StateFormatException(
                    $"{_table}: this version stores {RowPath.Shown(path)}, but rows can have outdated results of an "
                    + "earlier calculation there. Set the values in a new upgrade, give the property another name, or "
                    + $"first deploy {RowUpgrade.RemoverOf(path)}.");
            }
        }
    }

    private static bool Stores(TableShape shape, string path) => shape.Find(path) is { IsData: true };

    /// <summary>The same accessors can count as derived in one build, and as stored in a native one.</summary>
    private static bool Calculates(TableShape shape, ValueShape own) =>
        shape.Find(own.Path) is { IsCalculated: true } earlier && !(earlier.IsDerived && own.HasOwnGetter);

    private static bool Lacks(TableShape shape, ValueShape own) =>
        shape.Find(own.Path) is null && shape.Find(RowPath.ParentOf(own.Path)) is not null;

    private static IEnumerable<Row> RowsOf(RowFormat format, Rows rows) =>
        from entry in rows.Of(format.Table).Between(null, null)
        where (format.Part ?? entry.Key) == entry.Key && entry.Row.Upgrades <= format.Version
        select entry.Row;

    private static IEnumerable<JsonObject> OwnersIn(JsonNode row, string path) =>
        RowPath.Find(row, RowPath.ParentOf(path)).OfType<JsonObject>();

    /// <summary>Whether the upgraded row has a value at the path only because the stored row has it.</summary>
    private bool PassesResultOn(Row row, string path, RowFormat format)
    {
        var storedPath = _upgrades.Skip((int)row.Upgrades).Reverse()
            .Aggregate(path, static (later, upgrade) => upgrade.PathBefore(later));
        var without = RowText.Parse(row.Json)!;
        foreach (var owner in OwnersIn(without, storedPath))
        {
            owner.Remove(RowPath.NameOf(storedPath)!);
        }
        try
        {
            return CountIn(RowText.Parse(row.Json)!) > CountIn(without);
        }
#pragma warning disable CA1031 // The upgrade uses the result on purpose, or else each read of the row throws.
        catch (Exception)
#pragma warning restore CA1031
        {
            return false;
        }

        int CountIn(JsonNode stored) => OwnersIn(format.Upgrade(stored, row.Upgrades), path)
            .Count(owner => owner.ContainsKey(RowPath.NameOf(path)!));
    }

    private bool IsStoredByMember(string path, Rows rows) => InstanceShape.AllIn(rows).Any(member =>
        !member.Shape.IsRefused && member.Shape.Find(_table) is { } shape && shape.Version <= _upgrades.Length
        && Stores(shape.WithNamesOf(_upgrades), path));
}
