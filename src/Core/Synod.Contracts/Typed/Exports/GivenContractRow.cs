using System.Text.Json;
using System.Text.Json.Nodes;

namespace Synod.Contracts.Typed;

/// <summary>A given row of a <see cref="ContractState"/>. Its unknown properties are inside their objects.</summary>
internal sealed class GivenContractRow(ExportedRow line, RowFormat format, TypedStateMachine machine, UnitOfWork work)
    : GivenRow(line, format, machine, work)
{
    private ContractCodec Codec => field ??= new(Work.Rows, Json);

    private TableRules Rules => Codec.RulesOf(Format);

    private Layout Own => Rules.Own.Layout;

    public override bool EqualsPresent() => Present() is { Problem: null } present
        && AreEqual(present.Json, Json.Write(Read(Upgraded(Line.Format is null), present), Format.Type));

    public override void Store(bool isEdit)
    {
        var present = Present();
        // The export of a backup cannot have the properties of later formats.
        var value = Upgraded(MustBeWhole && (isEdit || Version == Format.Version));
        if (present is { Problem: null, Unknown: not null })
        {
            KeepUnknown(RowText.Parse(present.Json)!, value, isEdit);
        }
        var read = Read(value, present);
        Work.Remove(Line.Key); // The value has all that stays of the present row.
        Work.Set(Line.Key, read, Format);
    }

    private static StateFormatException Missing(JsonObject owner, string name) =>
        new($"{owner.GetPath()}.{name} is missing. Write every property that synod rows get shows.");

    private JsonNode Upgraded(bool mustBeWhole)
    {
        var value = Parse(Rules.Own.Values);
        // It also checks the conversions. A value that must be whole cannot use its result, which has defaults.
        var completed = Codec.Upgraded(Line.Key, value.DeepClone(), Version, Format, keepsRemoved: true)!;
        RequireSharedConversions(value, completed);
        value = mustBeWhole
            ? Format.UpgradesIn(Work.Rows).Skip((int)Version)
                .Aggregate(value, static (each, upgrade) => RowText.Reparsed(upgrade(each))!)
            : completed;
        RequireSameNames(StoredEnum.AllOf(JsonPlace.AllOf(value, ContractOfRow), _ => Version).Where(IsUnconverted));
        foreach (var each in Rules.Recorded.ObjectsIn(value))
        {
            Spelling.MoveToFront(each.Members, each.Discriminator);
        }
        foreach (var each in mustBeWhole ? Own.ObjectsIn(value) : [])
        {
            if (Array.Find(each.Layout.Properties, own => !each.Members.ContainsKey(own.Name)) is { } absent)
            {
                throw Missing(each.Members, absent.Name);
            }
        }
        return Spelling.Normalize(value, ContractOfRow);
    }

    /// <summary>The admission on an empty cluster cannot know which conversions are newer than the export.</summary>
    private void RequireSharedConversions(JsonNode given, JsonNode upgraded)
    {
        var tables = Work.Schema.Tables;
        if (Line.Upgrades is not { } exported
            || !Array.Exists(tables, table => table.Version > exported.GetValueOrDefault(table.Name, table.Version)))
        {
            return;
        }
        var conversions = new SharedConversions();
        foreach (var table in tables.Where(each => exported.ContainsKey(each.Name)))
        {
            conversions.Add(table, exported[table.Name], value => table.Name == Format.Name && IsExported(value));
        }
        if (conversions.Problems.FirstOrDefault() is { } problem)
        {
            throw new StateFormatException(problem);
        }

        // A property from after the conversion has the new unit. The line lacks it, or lists it as unknown.
        bool IsExported(ValueShape value)
        {
            var (path, functions, _) = PlaceHistory.Of(value.Path, Upgrades);
            if (path is null || Line.Unknown?.Any(unknown => RowPath.Match(path, unknown) is not null) == true)
            {
                return false;
            }
            return (functions > 0 ? RowPath.Find(upgraded, value.Path) : RowPath.Find(given, path)).Count > 0;
        }
    }

    private bool IsUnconverted(StoredEnum value)
    {
        var path = value.Path;
        foreach (var upgrade in Upgrades.Reverse())
        {
            if (upgrade.MayChangeValueAt(path))
            {
                return false;
            }
            path = upgrade.PathBefore(path);
        }
        return true;
    }

    /// <summary>
    /// The row keeps its unknown properties, as it does in a command. Nothing shows which inner object succeeds which,
    /// so an edit must repeat theirs. It can delete a property that no version has recorded.
    /// </summary>
    private void KeepUnknown(JsonNode present, JsonNode value, bool isEdit)
    {
        var objects = Own.ObjectsIn(value).ToLookup(static each => each.Layout.Shape.Path, static each => each.Members);
        foreach (var old in LooseProperty.AllIn(present, Own))
        {
            var recorded = RecordedAt(old.Path);
            if (isEdit && recorded is null && !PropertyRemoval.IsHidden(old.Name))
            {
                continue;
            }
            if (old.Owner == present)
            {
                if (value is JsonObject row && (objects[old.OwnerPath].Contains(row) || Rules.Recorded.Has(old.Name)))
                {
                    row.TryAdd(old.Name, old.Value?.DeepClone());
                }
            }
            else if (isEdit && !JsonNode.DeepEquals(old.Value, JsonNode.Parse(recorded?.Default ?? "null"))
                && objects[old.OwnerPath].FirstOrDefault(each => !each.ContainsKey(old.Name)) is { } lacking)
            {
                throw Missing(lacking, old.Name);
            }
        }
    }

    private object Read(JsonNode value, ExportedRow? present)
    {
        value = Codec.Upgraded(Line.Key, value, Format.Version, Format)!;
        foreach (var property in LooseProperty.AllIn(value, Own).Where(each => !IsCarried(each, present)))
        {
            if (!IsResult(property))
            {
                RequireResult(property, value);
            }
            property.Owner.Remove(property.Name);
        }
        var json = RowText.BytesOf(value);
        var mismatch = Own.FirstMismatchIn(json);
        if (mismatch is { Kind: not MismatchKind.Value })
        {
            throw ContractCodec.Unreadable(Line.Key, mismatch);
        }
        var read = Advised(value, bytes => Json.Read(bytes, Format.Type, Line.Key));
        if ((mismatch ?? Rules.Recorded.FirstMismatchIn(json)) is { Kind: MismatchKind.Value } wrong)
        {
            var remedy = wrong.Place.Kind == nameof(DateTimeOffset) ? "Write a time such as 2030-01-31T12:00:00Z"
                : "Correct the value, or let the type allow it";
            throw new StateFormatException($"{Line.Key} cannot be stored, because {wrong}. {remedy}.");
        }
        if (MustBeWhole && Version == Format.Version)
        {
            GivenValue.RequireSame(value, RowText.Parse(Json.Write(read, Format.Type)));
        }
        return read;
    }

    private bool IsCarried(LooseProperty property, ExportedRow? present) =>
        PropertyRemoval.IsHidden(property.Name) || Lists(Line.Unknown, property.Path)
        || present?.Unknown?.Contains(property.Path) == true || RecordedAt(property.Path) is not null;

    private ValueShape? RecordedAt(string path) => Array.Find(
        Catalog.In(Work.Rows, Format.Name)!.Formats[Format.Version], each => each.Path == path && each.IsStored);

    /// <summary>An export of 0.4.0 does not name its calculations. Only an equal result is no data.</summary>
    private void RequireResult(LooseProperty property, JsonNode value)
    {
        var owner = JsonPlace.AllOf(value, ContractOfRow).Find(each => each.Node == property.Owner);
        var declared = owner is null ? null : Json.DeclarationOf(owner.Contract.Type);
        if (Line.Format is null
            || declared?.Properties.FirstOrDefault(each => each.Name == property.Name) is not { Get: { } get } found)
        {
            throw Misspelt(property);
        }
        var result = JsonSerializer.SerializeToNode(get(owner!.Read()), Json.DeclarationOf(found.PropertyType)!);
        if (!JsonNode.DeepEquals(result, property.Value))
        {
            throw Miscalculated(declared.Type, property.Path);
        }
    }
}
