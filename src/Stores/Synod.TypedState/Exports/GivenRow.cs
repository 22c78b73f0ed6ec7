using System.Text.Json;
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

/// <summary>
/// Decides what an imported or edited row becomes, inside one command. An exported row can be older than some
/// properties of its type. Any other value, and one that replaces a row, must be whole. Otherwise a default could
/// replace a stored value.
/// </summary>
internal sealed class GivenRow(ExportedRow line, RowFormat format, UnitOfWork work)
{
    public RowFormat Format => format;

    private StateJson Json => work.Json;

    private RowCodec Codec => field ??= new(work.Rows, Json);

    private GivenLine Given => field ??= new(line, format, work, Codec);

    private TableRules Rules => Codec.RulesOf(format);

    private Layout Own => Rules.Own.Layout;

    private ValueShape[][] Formats => Catalog.In(work.Rows, format.Name)!.Formats;

    private JsonTypeInfo ContractOfRow => Json.ContractOf(format.Type);

    private bool MustBeWhole => line.Format is null || work.Find(line.Key) is not null;

    /// <exception cref="StateFormatException">This version cannot write the row.</exception>
    public static GivenRow Of(ExportedRow line, UnitOfWork work)
    {
        var key = line.Key;
        var format = RowExport.FormatOf(work.Machine, key) ?? throw new StateFormatException(
            $"The type of {key} is unknown. A property of the state must declare its table.");
        if (format.Id?.Invoke() is { } id && id.IdOf(key.Key) is null)
        {
            throw new StateFormatException($"{key.Key} is no id of the table {key.Table}.");
        }
        if (line.Format > format.Version || work.Find(key)?.Upgrades > format.Version)
        {
            throw new StateFormatException(
                $"A newer version of the application has written {key}. Use an instance of that version.");
        }
        if (!Catalog.HasAdmitted(format, work.Json, work.Rows))
        {
            throw new StateFormatException(
                $"The cluster has not admitted this version. Edit {key} through an instance of the version before it.");
        }
        return new(line, format, work);
    }

    /// <summary>Whether a line has the stored row. That needs no type, so it holds for unreadable rows too.</summary>
    public static bool IsUntouched(ExportedRow line, UnitOfWork work) =>
        work.Find(line.Key) is { } stored && stored.Upgrades == line.Format
        && (AreEqual(stored.Json, line.Json)
            || AreEqual(new StoredExport(work.Rows).Of(line.Key, stored).Json, line.Json));

    /// <exception cref="StateFormatException">The type refuses the value.</exception>
    public bool EqualsPresent() => Present() is { Problem: null } present
        && AreEqual(present.Json, Json.Write(Read(Given.Upgraded(line.Format is null), present), format.Type));

    /// <param name="isEdit">Whether its author has seen the row that it replaces.</param>
    /// <exception cref="StateFormatException">The type refuses the value.</exception>
    public void Store(bool isEdit)
    {
        var present = Present();
        // The export of a backup cannot have the properties of later formats.
        var value = Given.Upgraded(MustBeWhole && (isEdit || Given.Version == format.Version));
        if (present is { Problem: null, Unknown: not null })
        {
            KeepUnknown(RowText.Parse(present.Json)!, value, isEdit);
        }
        var read = Read(value, present);
        work.Remove(line.Key); // The value has all that stays of the present row.
        work.Set(line.Key, read, format);
    }

    private static bool AreEqual(byte[] one, byte[] other) =>
        JsonNode.DeepEquals(RowText.Parse(one), RowText.Parse(other));

    private static ValueShape? StoredAt(string path, ValueShape[] values) =>
        Array.Find(values, each => each.Path == path && each.IsStored);

    private static StateFormatException Miscalculated(Type type, string place) => new(
        $"{type.Name} calculates another value for {place}. Give the property a setter to keep the value, or remove it "
        + "from the line. If the exporting version has calculated it too, list its path on the first line of the "
        + "table, as in \"calculated\":[\"$.Lines[].Total\"].");

    /// <summary>The row under the key, or null.</summary>
    private ExportedRow? Present() =>
        work.Find(line.Key) is { } row ? new RowExport(work.Machine, work.Rows).Of(line.Key, row) : null;

    /// <summary>
    /// The row keeps its unknown properties, as it does in a command. Nothing shows which inner object succeeds which,
    /// so an edit must repeat theirs. It can delete a property that no version has recorded.
    /// </summary>
    private void KeepUnknown(JsonNode present, JsonNode value, bool isEdit)
    {
        var objects = Own.ObjectsIn(value).ToLookup(static each => each.Layout.Shape.Path, static each => each.Members);
        foreach (var old in LooseProperty.AllIn(present, Own))
        {
            // A pending function for whole rows hides the new properties from the older formats.
            var recorded = Formats.Skip((int)format.Version).Select(values => StoredAt(old.Path, values))
                .FirstOrDefault(static each => each is not null);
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
                throw GivenLine.Missing(lacking, old.Name);
            }
        }
    }

    private object Read(JsonNode value, ExportedRow? present)
    {
        value = Codec.Upgraded(line.Key, value, format.Version, format)!;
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
            throw RowCodec.Unreadable(line.Key, mismatch);
        }
        var read = ReadWithAdvice(value, json);
        if ((mismatch ?? Rules.Recorded.FirstMismatchIn(json)) is { Kind: MismatchKind.Value } wrong)
        {
            var remedy = wrong.Place.Kind == nameof(DateTimeOffset) ? "Write a time such as 2030-01-31T12:00:00Z"
                : "Correct the value, or let the type allow it";
            throw new StateFormatException($"{line.Key} cannot be stored, because {wrong}. {remedy}.");
        }
        if (MustBeWhole && Given.Version == format.Version)
        {
            GivenValue.RequireSame(value, RowText.Parse(Json.Write(read, format.Type)));
        }
        return read;
    }

    /// <summary>Reads a value, and says what to write for a part that the serializer cannot convert.</summary>
    private object ReadWithAdvice(JsonNode value, byte[] json)
    {
        try
        {
            return Json.Read(json, format.Type, line.Key) ?? throw new StateFormatException("A row cannot be null.");
        }
        catch (StateFormatException e) when (e.InnerException is JsonException cause
            && ValueAdvice.For(cause, value, ContractOfRow) is { } advice)
        {
            throw new StateFormatException(advice, e);
        }
    }

    private bool IsCarried(LooseProperty property, ExportedRow? present) =>
        PropertyRemoval.IsHidden(property.Name) || Given.Lists(line.Unknown, property.Path)
        || present?.Unknown?.Contains(property.Path) == true
        || StoredAt(property.Path, Formats[format.Version]) is not null;

    /// <summary>Whether an export has this property only as the result of a calculation.</summary>
    private bool IsResult(LooseProperty property) => Given.Lists(line.Calculated, property.Path)
        || (line.Format is not null
            && Given.Lists(new StoredExport(work.Rows).CalculationsOf(line.Key, Given.Version), property.Path));

    /// <summary>An export of format 7 does not name its calculations. Only an equal result is no data.</summary>
    private void RequireResult(LooseProperty property, JsonNode value)
    {
        var owner = JsonPlace.AllOf(value, ContractOfRow).Find(each => each.Node == property.Owner);
        var declared = owner is null ? null : Json.DeclarationOf(owner.Contract.Type);
        if (line.Format is null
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

    private StateFormatException Misspelt(LooseProperty property) => new(
        $"{format.Type.Name} has no property {property.Path}. Correct or remove '{property.Name}'. If an earlier "
        + $"version had it, declare RowUpgrade.Rename or RowUpgrade.Remove(\"{RowPath.Shown(property.Path)}\").");
}
