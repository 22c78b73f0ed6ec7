using Synod.TypedState.Replication;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Exports;

/// <summary>A row outside the cluster: a line of an export, or a value that a person has written.</summary>
/// <param name="Key">Its place.</param>
/// <param name="Json">Its value.</param>
/// <param name="Format">The number of upgrades that the value has had; null if it is not from an export.</param>
internal sealed record ExportedRow(RowKey Key, byte[] Json, uint? Format = null)
{
    /// <summary>The paths of the properties that the exporting version lacks. They are not misspelt.</summary>
    public string[]? Unknown { get; init; }

    /// <summary>The paths that a state without the contract has calculated. Their values are no data.</summary>
    public string[]? Calculated { get; init; }

    /// <summary>The names of the numbers of enums, by path.</summary>
    public OrderedDictionary<string, OrderedDictionary<string, string>>? Enums { get; init; }

    /// <summary>
    /// The number of upgrades of each table in the exporting version. The formats of the rows do not show
    /// that: a backup has rows from before a conversion, beside a table from after it.
    /// </summary>
    public OrderedDictionary<string, int>? Upgrades { get; init; }

    /// <summary>Why the application cannot read the row. The value is then the stored one.</summary>
    public string? Problem { get; init; }

    public static string[]? ListOf(IEnumerable<string> paths) =>
        paths.Distinct().Order(StringComparer.Ordinal).ToArray() is [_, ..] all ? all : null;

    public static OrderedDictionary<string, OrderedDictionary<string, string>>? EnumsIn(IEnumerable<ValueShape> values)
    {
        OrderedDictionary<string, OrderedDictionary<string, string>> enums = [];
        foreach (var value in values.Where(static each => each is { Kind: ValueShape.NumberEnum, IsStored: true })
            .OrderBy(static each => each.Path, StringComparer.Ordinal))
        {
            enums[value.Path] = new(
                from member in value.Members ?? []
                let parts = member.Split('=')
                select KeyValuePair.Create(parts[0], parts[1]));
        }
        return enums.Count > 0 ? enums : null;
    }

    public static OrderedDictionary<string, int>? UpgradesIn(TableShape[]? version) =>
        version is not null
            ? new(version.Select(static table => KeyValuePair.Create(table.Name, table.Version)))
            : null;

    public static string[]? CalculationsIn(IEnumerable<ValueShape> values) => ListOf(
        from value in values
        where value is { IsCalculated: true, IsRequired: false } && RowPath.NameOf(value.Path) is not null
        select value.Path);
}
