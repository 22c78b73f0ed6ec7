using Synod.Contracts.Typed;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Catalogs;

/// <summary>
/// Finds a property that a new version converts in one place, and not in another place with the same class. If its type
/// stays the same, no other check notices that, and cents would be read as euros.
/// </summary>
internal sealed class SharedConversions
{
    private readonly List<(string Table, ValueShape Value)> _converted = [];
    private readonly List<(string Table, ValueShape Value)> _unchanged = [];

    public IEnumerable<string> Problems =>
        from unchanged in _unchanged
        join converted in _converted.DistinctBy(static each => each.Value.Source)
            on unchanged.Value.Source equals converted.Value.Source
        select $"{unchanged.Table}: {RowPath.Shown(unchanged.Value.Path)} has no conversion, but {converted.Table} "
            + $"converts the same {converted.Value.Source!.Value.Owner.Name}. Declare "
            + $"{RowUpgrade.ConverterOf(unchanged.Value.Path)}. If these values are right, let it return its argument.";

    /// <param name="table">The table in the new version.</param>
    /// <param name="catalog">Its catalog before that version.</param>
    public void Add(TableShape table, Catalog catalog)
    {
        var unchanged = catalog.Formats[^1];
        ValueShape[] converted = [];
        foreach (var upgrade in table.Upgrades.Skip(catalog.Upgrades.Length))
        {
            var targets = unchanged.Concat(converted)
                .Where(value => upgrade.IsFunction && RowPath.Match(value.Path, upgrade.Pattern) == value.Path);
            converted = [.. upgrade.Forward(converted), .. targets];
            unchanged = upgrade.Forward(unchanged);
        }
        _converted.AddRange(PlacesIn(table, converted));
        _unchanged.AddRange(PlacesIn(table, unchanged));
    }

    /// <summary>Adds a table of an importing version. The catalog of the exported format is unknown.</summary>
    /// <param name="table">The table in that version.</param>
    /// <param name="exported">The number of its upgrades in the exporting version.</param>
    /// <param name="isExported">Whether the imported row has a value that the exporting version knew.</param>
    public void Add(TableShape table, int exported, Predicate<ValueShape> isExported)
    {
        foreach (var value in table.Values.Where(static each => each.Source is not null))
        {
            var history = PlaceHistory.Of(value.Path, table.Upgrades.Skip(exported));
            if (history.IsTarget)
            {
                _converted.Add((table.Name, value));
            }
            else if (history.Conversions == 0 && isExported(value))
            {
                _unchanged.Add((table.Name, value));
            }
        }
    }

    private static IEnumerable<(string, ValueShape)> PlacesIn(TableShape table, ValueShape[] recorded) =>
        from own in table.Values
        join value in recorded on own.Path equals value.Path
        where own.Source is not null
        select (table.Name, own);
}
