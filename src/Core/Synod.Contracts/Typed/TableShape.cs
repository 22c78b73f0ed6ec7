using System.Globalization;

namespace Synod.Contracts.Typed;

/// <summary>What other versions can know of an upgrade.</summary>
/// <param name="IsTwoWay">Whether it has a downgrade.</param>
/// <param name="From">The old name, if it is a <see cref="RowUpgrade.Rename"/>.</param>
/// <param name="To">The new name.</param>
internal sealed record UpgradeShape(bool IsTwoWay = false, string? From = null, string? To = null);

/// <summary>A <see cref="RowFormat"/> as data, which other versions of the application can read.</summary>
internal sealed record TableShape(string Name, UpgradeShape[] Upgrades, ValueShape[] Values)
{
    public static TableShape Of(RowFormat format, StateJson json) =>
        new(format.Name, Array.ConvertAll(format.Upgrades, RowUpgrade.ShapeOf), json.Shapes.Of(format.Type));

    public static RowKey KeyOf(RowFormat format, StateJson json) => new(RowKey.Shapes, string.Create(
        CultureInfo.InvariantCulture, $"{format.Name}/{format.Version}/{json.Shapes.ChecksumOf(format.Type):x8}"));

    /// <summary>The shapes in which rows of a table were written. The release 0.2.0 has stored none.</summary>
    public static IEnumerable<TableShape> StoredIn(Rows rows, string name) =>
        rows.Of(RowKey.Shapes).Between(name + "/", RowSpan.After(name + "/"))
            .Select(static entry => ShapeJson.Read<TableShape>(entry.Row)).Where(shape => shape.Name == name);

    public ValueShape? Find(string path) => Array.Find(Values, value => value.Path == path);

    /// <summary>What one of the two versions cannot read of the other. The effect of a function is unknown.</summary>
    public IEnumerable<string> ConflictsWith(TableShape other)
    {
        var (older, newer) = other.Upgrades.Length <= Upgrades.Length ? (other, this) : (this, other);
        var added = newer.Upgrades[older.Upgrades.Length..];
        var conflicts = Array.Exists(added, static upgrade => !upgrade.IsTwoWay)
            ? ["the older version cannot read the rows after an upgrade without a way back; use RowUpgrade.TwoWay"]
            : Array.Exists(added, static upgrade => upgrade.From is null) ? []
            : added.Aggregate(older, static (shape, rename) => shape.With(rename)).Compare(newer);
        return conflicts.Select(conflict => $"{Name}: {conflict}");
    }

    /// <summary>A number may have gained second names.</summary>
    private static bool HaveSameMembers(string[] one, string[] other) => one.Length == other.Length
        && one.Select(PartsOf).Zip(other.Select(PartsOf))
            .All(static pair => pair.First.All(pair.Second.Contains) || pair.Second.All(pair.First.Contains));

    private static string[] PartsOf(string member) => member.Split('=', EnumMembers.Separator);

    private static string ParentOf(ValueShape value) => value.Path[..Math.Max(0, value.Path.LastIndexOf(
        value.Type == ValueShape.Subtype ? '(' : value.Path.EndsWith(']') ? '[' : '.'))];

    private TableShape With(UpgradeShape rename) => this with
    {
        Values = Array.ConvertAll(Values, value =>
            value.Path.StartsWith($"$.{rename.From}", StringComparison.Ordinal)
            && value.Path[$"$.{rename.From}".Length..] is ("" or ['.' or '[' or '(', ..]) and var rest
                ? value with { Path = $"$.{rename.To}{rest}" }
                : value),
    };

    private IEnumerable<string> Compare(TableShape other)
    {
        foreach (var value in Values)
        {
            if (other.Find(value.Path) is { } same && (same.Type != value.Type
                || !HaveSameMembers(same.Members ?? [], value.Members ?? [])))
            {
                yield return $"{value.Path} is {Describe(value)} in one version, and {Describe(same)} in the other";
            }
        }
        var (own, others) = (NotIn(other), other.NotIn(this));
        var renamed = own.Join(others, ParentOf, ParentOf, static (one, another) => (one, another))
            .Where(static pair => pair.one.Type != ValueShape.Subtype).ToList();
        foreach (var (one, another) in renamed)
        {
            yield return $"one version has {one.Path}, and the other {another.Path}; "
                + $"a rename needs {RowUpgrade.RenamerIn(ParentOf(one))}";
        }
        foreach (var value in own.Concat(others).Except(renamed.SelectMany(static p => new[] { p.one, p.another })))
        {
            if (value.IsRequired || value.Type == ValueShape.Subtype)
            {
                yield return $"only one version has {value.Path}{(value.IsRequired ? ", and it has no default" : "")}";
            }
        }

        static string Describe(ValueShape value) =>
            value.Members is null ? value.Type : $"{value.Type} {{{string.Join(", ", value.Members)}}}";
    }

    /// <summary>The properties and subtypes that another shape lacks, although it has their object.</summary>
    private List<ValueShape> NotIn(TableShape other) =>
    [
        .. Values.Where(value => other.Find(value.Path) is null
            && other.Find(ParentOf(value))?.Type.TrimEnd('?') is ValueShape.Object or ValueShape.Subtype),
    ];
}
