using System.Globalization;
using System.Text.Json.Serialization;

namespace Synod.Contracts.Typed;

/// <summary>A <see cref="RowFormat"/> as data, which other versions of the application can read.</summary>
/// <remarks>The key is a <see cref="TypedId.Kind"/>, or null for plain texts.</remarks>
internal sealed record TableShape(string Name, UpgradeShape[] Upgrades, ValueShape[] Values, string? Key = null)
{
    /// <summary>False for a shape of the release 0.3.0.</summary>
    [JsonIgnore]
    public bool HasRoles => Values is [{ Role: not PropertyRole.Unknown }, ..];

    public bool HasContract { get; init; }

    /// <summary>With the contract: the paths in its indexes.</summary>
    public string[]? Indexed { get; init; }

    /// <summary>With the contract: the paths in its unique indexes.</summary>
    public string[]? Unique { get; init; }

    internal int Version => Upgrades.Length;

    internal uint Checksum => Crc32C.Of(ShapeJson.RowOf(Values).Json);

    internal string KeyKind => Key ?? nameof(String);

    internal bool IsOfAnswers => Name.StartsWith(RowKey.Answers, StringComparison.Ordinal);

    /// <summary>Null unless it describes a cell.</summary>
    internal string? CellName =>
        Name.StartsWith(RowKey.Cells, StringComparison.Ordinal) ? Name[(RowKey.Cells.Length + 1)..] : null;

    public static TableShape Of(RowFormat format, StateJson json) => new(
        format.Name, Array.ConvertAll(format.Upgrades, RowUpgrade.ShapeOf), json.Shapes.Of(format.Type),
        format.Id?.Invoke().Kind);

    public static RowKey KeyOf(RowFormat format, StateJson json) => KeyOf(format, json.Shapes.ChecksumOf(format.Type));

    public static RowKey KeyOf(RowFormat format, uint checksum) => new(
        RowKey.Shapes, string.Create(CultureInfo.InvariantCulture, $"{format.Name}/{format.Version}/{checksum:x8}"));

    /// <summary>The shapes in which rows of a table were written. The release 0.2.0 has stored none.</summary>
    public static IEnumerable<TableShape> StoredIn(Rows rows, string name) =>
        StampedIn(rows, name).Select(static each => each.Shape);

    /// <summary>The same, each with the revision that has stored it.</summary>
    public static IEnumerable<(TableShape Shape, ulong Stamp)> StampedIn(Rows rows, string name) =>
        rows.Of(RowKey.Shapes).Between(name + "/", RowSpan.After(name + "/"))
            .Select(static entry => (Shape: ShapeJson.Read<TableShape>(entry.Row), entry.Row.Stamp))
            .Where(each => each.Shape.Name == name);

    public ValueShape? Find(string path) => Array.Find(Values, value => value.Path == path);

    /// <summary>What one of the two versions cannot read of the other. The effect of a function is unknown.</summary>
    public IEnumerable<string> ConflictsWith(TableShape other)
    {
        var (older, newer) = other.Upgrades.Length <= Upgrades.Length ? (other, this) : (this, other);
        var added = newer.Upgrades[older.Upgrades.Length..];
        var conflicts = Array.Exists(added, static upgrade => !upgrade.IsTwoWay)
            ? ["the older version cannot read the rows after an upgrade without a way back; use RowUpgrade.TwoWay"]
            : Array.Exists(added, static upgrade => upgrade.From is null) ? []
            : older.WithNamesOf(newer.Upgrades).Compare(newer);
        if (older.Upgrades.Zip(newer.Upgrades).Any(static pair =>
            pair is ({ From: not null }, { From: not null }) && pair.First != pair.Second))
        {
            conflicts = conflicts.Append("the versions have different renames; add upgrades only at the end");
        }
        if (KeyKind != other.KeyKind)
        {
            conflicts = conflicts.Append($"the key is {KeyKind} in one version, and {other.KeyKind} in the other");
        }
        return conflicts.Select(conflict => $"{Name}: {conflict}");
    }

    /// <summary>This shape without the members that it adds to the enums of another version.</summary>
    public TableShape WithoutNewMembers(TableShape other)
    {
        var renamed = other.WithNamesOf(Upgrades);
        return this with
        {
            Values = Array.ConvertAll(Values, own => own.WithoutNewMembers(renamed.Find(own.Path) ?? own)),
        };
    }

    /// <summary>This shape with the paths that it has in a version with more or fewer renames.</summary>
    public TableShape WithNamesOf(UpgradeShape[] upgrades) => Upgrades.Skip(upgrades.Length).Reverse()
        .Select(static undone => undone with { From = undone.To, To = undone.From })
        .Concat(upgrades.Skip(Upgrades.Length)).Where(static upgrade => upgrade.From is not null)
        .Aggregate(this, static (shape, rename) => shape.With(rename));

    private static string ParentOf(ValueShape value) => value.Path[..Math.Max(0, value.Path.LastIndexOf(
        value.Type == ValueShape.Subtype ? '(' : value.Path.EndsWith(']') ? '[' : '.'))];

    private bool InheritsRole(ValueShape value) => HasRoles && Find(ParentOf(value)) is { IsStored: false };

    private TableShape With(UpgradeShape rename) => this with
    {
        Values = Array.ConvertAll(Values, value => value.IsWithin($"$.{rename.From}")
            ? value with { Path = $"$.{rename.To}{value.Path[$"$.{rename.From}".Length..]}" }
            : value),
    };

    private IEnumerable<string> Compare(TableShape other)
    {
        foreach (var value in Values)
        {
            if (other.Find(value.Path) is { } same
                && value.ConflictWith(same, InheritsRole(value) || other.InheritsRole(same)) is { } conflict)
            {
                yield return conflict;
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
            if (value.ConflictWithout(Find(ParentOf(value)) ?? value) is { } conflict)
            {
                yield return conflict;
            }
        }
    }

    /// <summary>The properties and subtypes that another shape lacks, although it has their object.</summary>
    private List<ValueShape> NotIn(TableShape other) =>
    [
        .. Values.Where(value => other.Find(value.Path) is null
            && other.Find(ParentOf(value))?.Type.TrimEnd('?') is ValueShape.Object or ValueShape.Subtype),
    ];
}
