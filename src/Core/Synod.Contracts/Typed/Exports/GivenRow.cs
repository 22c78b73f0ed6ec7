using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace Synod.Contracts.Typed;

/// <summary>
/// Decides what an imported or edited row becomes, inside one command. An exported row can be older than some
/// properties of its type. Any other value, and one that replaces a row, must be whole. Otherwise a default could
/// replace a stored value.
/// </summary>
internal abstract class GivenRow(ExportedRow line, RowFormat format, TypedStateMachine machine, UnitOfWork work)
{
    public RowFormat Format => format;

    protected ExportedRow Line => line;

    protected UnitOfWork Work => work;

    protected StateJson Json => work.Json;

    protected JsonTypeInfo ContractOfRow => Json.ContractOf(format.Type);

    protected uint Version => line.Format ?? format.Version;

    protected bool MustBeWhole => line.Format is null || work.Find(line.Key) is not null;

    /// <summary>The upgrades that the line lacks.</summary>
    protected IEnumerable<UpgradeShape> Upgrades => format.Upgrades.Skip((int)Version).Select(RowUpgrade.ShapeOf);

    /// <exception cref="StateFormatException">This version cannot write the row.</exception>
    public static GivenRow Of(ExportedRow line, TypedStateMachine machine, UnitOfWork work)
    {
        var key = line.Key;
        var format = RowExport.FormatOf(machine, key) ?? throw new StateFormatException(
            $"The type of {key} is unknown. A property of the state must declare its table, with one type.");
        if (format.Id?.Invoke() is { } id && id.IdOf(key.Key) is null)
        {
            throw new StateFormatException($"{key.Key} is no id of the table {key.Table}.");
        }
        if (line.Format > format.Version || work.Find(key)?.Upgrades > format.Version)
        {
            throw new StateFormatException(
                $"A newer version of the application has written {key}. Use an instance of that version.");
        }
        if (work.Json.HasContract && Catalog.In(work.Rows, format.Name)?.HasTable(
            (int)format.Version, work.Json.PlainTypeOf(format.Type).Checksum) != true)
        {
            throw new StateFormatException(
                $"The cluster has not admitted this version. Edit {key} through an instance of the version before it.");
        }
        return work.Json.HasContract
            ? new GivenContractRow(line, format, machine, work)
            : new GivenInferredRow(line, format, machine, work);
    }

    /// <summary>Whether a line has the stored row. That needs no type, so it holds for unreadable rows too.</summary>
    public static bool IsUntouched(ExportedRow line, UnitOfWork work) =>
        work.Find(line.Key) is { } stored && stored.Upgrades == line.Format
        && (AreEqual(stored.Json, line.Json)
            || AreEqual(new StoredExport(work.Rows).Of(line.Key, stored).Json, line.Json));

    /// <exception cref="StateFormatException">The type refuses the value.</exception>
    public abstract bool EqualsPresent();

    /// <param name="isEdit">Whether its author has seen the row that it replaces.</param>
    /// <exception cref="StateFormatException">The type refuses the value.</exception>
    public abstract void Store(bool isEdit);

    protected static bool AreEqual(byte[] one, byte[] other) =>
        JsonNode.DeepEquals(RowText.Parse(one), RowText.Parse(other));

    /// <summary>The row under the key, or null.</summary>
    protected ExportedRow? Present(bool isForEdit = false) =>
        work.Find(line.Key) is { } row ? new RowExport(machine, work.Rows).Of(line.Key, row, isForEdit) : null;

    /// <summary>The value of the line, ready for its upgrades.</summary>
    protected JsonNode Parse(ValueShape[] own)
    {
        var value = RowText.Parse(line.Json) ?? throw new StateFormatException("A row cannot be null.");
        if (Version < format.Version || line.Upgrades is not null)
        {
            Spelling.MoveToFront(value, [.. own.Select(static each => each.Discriminator).OfType<string>()]);
        }
        return value;
    }

    /// <summary>Whether a list of the line has a path of the present format.</summary>
    protected bool Lists(string[]? paths, string path) => (paths ?? []).Any(each => PresentPathOf(each) == path);

    /// <summary>Whether an export has this property only as the result of a calculation.</summary>
    protected bool IsResult(LooseProperty property) => Lists(line.Calculated, property.Path)
        || (line.Format is not null
            && Lists(new StoredExport(work.Rows).CalculationsOf(line.Key, Version), property.Path));

    /// <summary>Checks that numbers have the names that they had in the export.</summary>
    protected void RequireSameNames(IEnumerable<StoredEnum> values)
    {
        foreach (var value in values)
        {
            var exported = line.Enums?.FirstOrDefault(each => PresentPathOf(each.Key) == value.Path).Value;
            var members = EnumMembers.Of(value.Type);
            foreach (var number in members.PartsOf(value.Number))
            {
                if (exported?.GetValueOrDefault(number.ToString(CultureInfo.InvariantCulture)) is { } names
                    && !members.Agrees(number, names.Split(EnumMembers.Separator)))
                {
                    throw new StateFormatException(
                        $"{line.Key} has {names} at {value.Path}, but that is not {number} in {value.Type.Name}. Keep "
                        + $"the numbers and names of its members, or declare {RowUpgrade.ConverterOf(value.Path)}.");
                }
            }
        }
    }

    /// <summary>Reads a value, and says what to write for a part that the serializer cannot convert.</summary>
    protected object Advised(JsonNode value, Func<byte[], object?> read)
    {
        try
        {
            return read(RowText.BytesOf(value)) ?? throw new StateFormatException("A row cannot be null.");
        }
        catch (StateFormatException e) when (e.InnerException is JsonException cause
            && ValueAdvice.For(cause, value, ContractOfRow) is { } advice)
        {
            throw new StateFormatException(advice, e);
        }
    }

    protected StateFormatException Misspelt(LooseProperty property) => new(
        $"{format.Type.Name} has no property {property.Path}. Correct or remove '{property.Name}'. If an earlier "
        + $"version had it, declare RowUpgrade.Rename or RowUpgrade.Remove(\"{RowPath.Shown(property.Path)}\").");

    protected static StateFormatException Miscalculated(Type type, string place) => new(
        $"{type.Name} calculates another value for {place}. Give the property a setter to keep the value, or remove it "
        + "from the line. If the exporting version has calculated it too, list its path on the first line of the "
        + "table, as in \"calculated\":[\"$.Lines[].Total\"].");

    private string PresentPathOf(string path) => Upgrades.Aggregate(path, static (each, next) => next.PathAfter(each));
}
