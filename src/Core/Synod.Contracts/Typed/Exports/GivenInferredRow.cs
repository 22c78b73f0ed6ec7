using System.Text.Json.Nodes;

namespace Synod.Contracts.Typed;

/// <summary>A given row of a state without the contract. Its objects cannot hold unknown properties.</summary>
internal sealed class GivenInferredRow(ExportedRow line, RowFormat format, TypedStateMachine machine, UnitOfWork work)
    : GivenRow(line, format, machine, work)
{
    private ValueShape[] Own => Json.Shapes.Of(Format.Type);

    public override bool EqualsPresent()
    {
        if (Work.Find(Line.Key) is null)
        {
            return false;
        }
        var (value, unknown) = Read(mustBeWhole: Line.Format is null);
        return Present(isForEdit: unknown is []) is { Problem: null } present
            && AreEqual(present.Json, LooseProperty.AddTo(Json.WriteWithNulls(value, Format.Type), unknown));
    }

    public override void Store(bool isEdit)
    {
        var present = Present();
        var (value, unknown) = Read(MustBeWhole);
        if (Line.Format is null || (isEdit && present is not null))
        {
            GivenValue.RefuseNewFlaws(Json.WriteWithNulls(value, Format.Type), present?.Json, ContractOfRow);
        }
        if (unknown is not [])
        {
            StoreWith(unknown, value, present);
            return;
        }
        if (present is { Problem: not null })
        {
            Work.Remove(Line.Key); // Nothing of an unreadable row is kept. The caller has seen all of it.
        }
        Work.Set(Line.Key, value, Format);
    }

    private void StoreWith(List<LooseProperty> unknown, object value, ExportedRow? present)
    {
        var own = Json.Inferred.Verified(value, Json.Write(value, Format.Type), Format.Type);
        var codec = new InferredCodec(Work.Rows, Json, Work.Find);
        if (present is { Problem: null })
        {
            // A row keeps its own unknown properties, as it does in a command.
            var root = JsonPlace.AllOf(RowText.Parse(own), ContractOfRow)[^1].Path;
            var kept = LooseProperty.AllOf(codec.Read(Line.Key, Work.Find(Line.Key)!, Format).Unknown ?? []);
            unknown.AddRange(kept.Where(each => each.Owner.Parent is null && each.OwnerPath == root));
        }
        Work.Put(Line.Key, codec.Write(Line.Key, Format, own, LooseProperty.AddTo(own, unknown)));
        foreach (var (key, row) in codec.Changes)
        {
            Work.Put(key, row);
        }
    }

    private (object Value, List<LooseProperty> Unknown) Read(bool mustBeWhole)
    {
        var upgraded = new UpgradedJson(Parse(Own), Version, Format.Upgrades, hasEnums: Line.Enums is not null);
        var places = JsonPlace.AllOf(upgraded.Node, ContractOfRow);
        RequireSameNames(StoredEnum.AllOf(places, upgraded.UpgradesOf).Where(each => each.Upgrades == Version));
        var isCarried = LooseProperty.AllOf(places.Select(UnknownMembers.TakeFrom).OfType<UnknownMembers>())
            .ToLookup(each => Lists(Line.Unknown, each.Path));
        if (isCarried[false].FirstOrDefault(each => !IsResult(each) && !IsSpareNull(each, places)) is { } misspelt)
        {
            throw Misspelt(misspelt);
        }
        // The type of an unknown property is not here, but the cluster can have its shape.
        var shapes = TableShape.StoredIn(Work.Rows, Format.Name).SelectMany(static each => each.Values).Concat(Own);
        foreach (var property in isCarried[true])
        {
            Spelling.MoveToFront(property.Value, [.. shapes.Select(static s => s.Discriminator).OfType<string>()]);
        }
        var given = WithoutResults(Spelling.Normalize(upgraded.Node!, ContractOfRow));
        return (Advised(given, mustBeWhole ? ReadWhole : ReadExported), [.. isCarried[true]]);
    }

    /// <summary>A deleted property can have left a null. Beside an absent property, it can be a misspelling.</summary>
    private bool IsSpareNull(LooseProperty property, List<JsonPlace> places) =>
        Line.Format is not null && property.Value is null
        && places.Where(place => place.Node == property.Owner).All(static place => PropertyModel.AllOf(place.Contract)
            .All(model => place.StoredNameOf(model.Property) is not null || model.Role != PropertyRole.Stored
                || (model.Absent.Kind == Absence.Zero && AbsentValue.ZeroOf(model.Property.PropertyType) is null)
                || model.MayBeOmitted));

    private object? ReadWhole(byte[] given)
    {
        var value = Json.Read(given, Format.Type, "this value");
        var written = RowText.Parse(Json.WriteWithNulls(value, Format.Type))!;
        GivenValue.RequireSame(RowText.Parse(given), WithoutResults(written));
        return value;
    }

    private object? ReadExported(byte[] given)
    {
        var row = new Row(given, Format.Version);
        var value = RowCodec.ForReading(Work.Rows, Json).Read(Line.Key, row, Format).Value;
        // The exporting version may have stored what this one calculates.
        return EarlierRows.SkippedIn(Line.Key, row, Format, Json, writers: null)
            .Find(static each => each is { Json: not null, Differs: true }) is { } found
                ? throw Miscalculated(found.Property.DeclaringType, found.ToString())
                : value;
    }

    /// <summary>Removes what both the exporting version and this one calculate.</summary>
    private JsonNode WithoutResults(JsonNode value)
    {
        var results = (ExportedRow.CalculationsIn(Own) ?? []).Where(path => Lists(Line.Calculated, path))
            .ToLookup(RowPath.ParentOf, RowPath.NameOf);
        foreach (var place in results.Count == 0 ? [] : JsonPlace.AllOf(value, ContractOfRow))
        {
            foreach (var name in results[place.Path])
            {
                (place.Node as JsonObject)?.Remove(name!);
            }
        }
        return value;
    }
}
