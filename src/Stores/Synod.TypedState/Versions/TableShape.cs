using System.Text.Json.Serialization;
using Synod.Contracts.Typed;
using Synod.Paxos;
using Synod.TypedState.Catalogs;
using Synod.TypedState.Json;
using Synod.TypedState.Replication;
using Synod.TypedState.Tables;

namespace Synod.TypedState.Versions;

/// <summary>A <see cref="RowFormat"/> as data, which other versions of the application can read.</summary>
/// <remarks>The key is a <see cref="TypedId.Kind"/>, or null for plain texts.</remarks>
internal sealed record TableShape(string Name, UpgradeShape[] Upgrades, ValueShape[] Values, string? Key = null)
{
    /// <summary>False for a shape of format 6.</summary>
    [JsonIgnore]
    public bool HasRoles => Values is [{ Role: not PropertyRole.Unknown }, ..];

    /// <summary>False in a stored shape that waits for the <see cref="ContractMove"/>.</summary>
    public bool HasContract { get; init; }

    /// <summary>The paths in its indexes.</summary>
    public string[]? Indexed { get; init; }

    /// <summary>The paths in its unique indexes.</summary>
    public string[]? Unique { get; init; }

    internal int Version => Upgrades.Length;

    internal uint Checksum => Crc32C.Of(ShapeJson.RowOf(Values).Json);

    /// <summary>Where a shape without the contract is stored.</summary>
    internal RowKey Place => new(RowKey.Shapes, FormattableString.Invariant($"{Name}/{Version}/{Checksum:x8}"));

    internal string KeyKind => Key ?? nameof(String);

    internal bool IsOfAnswers => Name.StartsWith(RowKey.Answers, StringComparison.Ordinal);

    /// <summary>Null unless it describes a cell.</summary>
    internal string? CellName =>
        Name.StartsWith(RowKey.Cells, StringComparison.Ordinal) ? Name[(RowKey.Cells.Length + 1)..] : null;

    public static TableShape Of(RowFormat format, StateJson json) => new(
        format.Name, Array.ConvertAll(format.Upgrades, RowUpgrade.ShapeOf), json.PlainTypeOf(format.Type).Values,
        format.Id?.Invoke().Kind)
    {
        HasContract = true,
    };

    /// <summary>The shapes in which versions without the contract have written a table. Format 5 has none.</summary>
    public static IEnumerable<(TableShape Shape, ulong Stamp)> StampedIn(Rows rows, string name) =>
        rows.Of(RowKey.Shapes).Between(name + "/", RowSpan.After(name + "/"))
            .Select(static entry => (Shape: ShapeJson.Read<TableShape>(entry.Row), entry.Row.Stamp))
            .Where(each => each.Shape.Name == name);

    public ValueShape? Find(string path) => Array.Find(Values, value => value.Path == path);

    /// <summary>This shape as format 6 has it, where any value can be data.</summary>
    public TableShape WithoutRoles() => this with
    {
        Values = Array.ConvertAll(
            Values, static value => new ValueShape(value.Path, value.Type, value.IsRequired, value.Members)),
    };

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
