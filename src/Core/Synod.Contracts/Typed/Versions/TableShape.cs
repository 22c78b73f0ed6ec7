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

    /// <summary>This shape with the paths that it has in a version with more or fewer renames.</summary>
    /// <remarks>A further <see cref="PropertyRemoval"/> gives its property the hidden name.</remarks>
    public TableShape WithNamesOf(UpgradeShape[] upgrades) => Upgrades.Skip(upgrades.Length).Reverse()
        .Select(static undone => new UpgradeShape(From: undone.To, To: undone.From))
        .Concat(upgrades.Skip(Upgrades.Length)).Where(static upgrade => !upgrade.IsFunction)
        .Aggregate(this, static (shape, upgrade) => upgrade.From is null ? shape.Hiding(upgrade) : shape.With(upgrade));

    private TableShape Hiding(UpgradeShape removal) => this with
    {
        Values = Array.ConvertAll(Values, value => RowPath.Match(value.Path, removal.Pattern) is { } removed
            ? value with { Path = value.Path.Insert(removed.Length, PropertyRemoval.Suffix) }
            : value),
    };

    private TableShape With(UpgradeShape rename) => this with
    {
        Values = Array.ConvertAll(Values, value => value.IsWithin($"$.{rename.From}")
            ? value with { Path = $"$.{rename.To}{value.Path[$"$.{rename.From}".Length..]}" }
            : value),
    };
}
