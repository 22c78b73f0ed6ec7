using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Synod.Contracts.Typed;
using Synod.Primitives.Json;
using Synod.TypedState.Catalogs;
using Synod.TypedState.Commands;
using Synod.TypedState.Contract;
using Synod.TypedState.Json;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Exports;

/// <summary>Brings the value of an imported or edited line into the own format.</summary>
internal sealed class GivenLine(ExportedRow line, RowFormat format, UnitOfWork work, RowCodec codec)
{
    /// <summary>The number of upgrades that the value has had.</summary>
    public uint Version => line.Format ?? format.Version;

    private TableRules Rules => codec.RulesOf(format);

    private JsonTypeInfo ContractOfRow => work.Json.ContractOf(format.Type);

    /// <summary>The upgrades that the line lacks.</summary>
    private IEnumerable<UpgradeShape> Upgrades => format.Upgrades.Skip((int)Version).Select(RowUpgrade.ShapeOf);

    /// <summary>It also names an unknown property of the same object, because that is often a typing error.</summary>
    public static StateFormatException Missing(JsonObject owner, string name, string? unknown = null) => new(
        $"{owner.GetPath()}.{name} is missing{(unknown is null ? "" : $", and '{unknown}' is unknown")}. "
        + "Write every property that synod rows get shows.");

    public JsonNode Upgraded(bool mustBeWhole)
    {
        var value = Parse(Rules.Own.Values);
        // It also checks the conversions. A value that must be whole cannot use its result, which has defaults.
        var completed = codec.Upgraded(line.Key, value.DeepClone(), Version, format, keepsRemoved: true)!;
        RequireSharedConversions(value, completed);
        value = mustBeWhole
            ? format.UpgradesIn(work.Rows).Skip((int)Version)
                .Aggregate(value, static (each, upgrade) => RowText.Reparsed(upgrade(each))!)
            : completed;
        var enums = StoredEnum.AllOf(JsonPlace.AllOf(value, ContractOfRow));
        RequireSameNames(enums.Where(each => IsUnconverted(each, completed)));
        foreach (var each in Rules.Recorded.ObjectsIn(value))
        {
            Spelling.MoveToFront(each.Members, each.Discriminator);
        }
        foreach (var each in mustBeWhole ? Rules.Own.Layout.ObjectsIn(value) : [])
        {
            if (Array.Find(each.Layout.Properties, own => !each.Members.ContainsKey(own.Name)) is { } absent)
            {
                throw Missing(each.Members, absent.Name, each.UnknownNames.FirstOrDefault());
            }
        }
        return Spelling.Normalize(value, ContractOfRow);
    }

    /// <summary>Whether a list of the line has a path of the present format.</summary>
    public bool Lists(string[]? paths, string path) => (paths ?? []).Any(each => PresentPathOf(each) == path);

    /// <summary>The value of the line, ready for its upgrades.</summary>
    private JsonNode Parse(ValueShape[] own)
    {
        var value = RowText.Parse(line.Json) ?? throw new StateFormatException("A row cannot be null.");
        if (Version < format.Version || line.Upgrades is not null)
        {
            Spelling.MoveToFront(value, [.. own.Select(static each => each.Discriminator).OfType<string>()]);
        }
        return value;
    }

    /// <summary>The admission on an empty cluster cannot know which conversions are newer than the export.</summary>
    private void RequireSharedConversions(JsonNode given, JsonNode upgraded)
    {
        var tables = work.Schema.Tables;
        if (line.Upgrades is not { } exported
            || !Array.Exists(tables, table => table.Version > exported.GetValueOrDefault(table.Name, table.Version)))
        {
            return;
        }
        var conversions = new SharedConversions();
        foreach (var table in tables.Where(each => exported.ContainsKey(each.Name)))
        {
            conversions.Add(table, exported[table.Name], value => table.Name == format.Name && IsExported(value));
        }
        if (conversions.Problems.FirstOrDefault() is { } problem)
        {
            throw new StateFormatException(problem);
        }

        // A property from after the conversion has the new unit. The line lacks it, or lists it as unknown.
        bool IsExported(ValueShape value)
        {
            var (path, functions, _) = PlaceHistory.Of(value.Path, Upgrades);
            if (path is null || line.Unknown?.Any(unknown => RowPath.Match(path, unknown) is not null) == true)
            {
                return false;
            }
            return (functions > 0 ? RowPath.Find(upgraded, value.Path) : RowPath.Find(given, path)).Count > 0;
        }
    }

    /// <summary>A function for a whole object rarely knows that an enum in it has changed, unless it sets it.</summary>
    private bool IsUnconverted(StoredEnum value, JsonNode upgraded)
    {
        var path = value.Path;
        var isInFunction = false;
        foreach (var upgrade in Upgrades.Reverse())
        {
            if (upgrade.MayChangeValueAt(path))
            {
                if (RowUpgrade.ConverterOf(path) == RowUpgrade.ConverterOf(upgrade.Pattern))
                {
                    return false;
                }
                isInFunction = true;
            }
            path = upgrade.PathBefore(path);
        }
        return !isInFunction || RowPath.Find(Parse(Rules.Own.Values), path).Select(RowText.Shown)
            .SequenceEqual(RowPath.Find(upgraded, value.Path).Select(RowText.Shown));
    }

    /// <summary>Checks that numbers have the names that they had in the export.</summary>
    private void RequireSameNames(IEnumerable<StoredEnum> values)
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

    private string PresentPathOf(string path) => Upgrades.Aggregate(path, static (each, next) => next.PathAfter(each));
}
