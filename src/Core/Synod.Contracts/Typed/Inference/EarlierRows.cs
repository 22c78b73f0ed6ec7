using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Synod.Contracts.Typed;

/// <summary>Keeps the <see cref="ShadowedValues"/> of the releases up to 0.3.0 through one command.</summary>
internal sealed class EarlierRows(Rows before, StateJson json, StateSchema schema, InferredCodec codec)
{
    private readonly List<(RowKey Key, RowFormat Format)> _used = [];
    private bool _hasIgnoredValues;

    /// <summary>The calculated and ignored properties of a stored row, after its upgrades and defaults.</summary>
    /// <exception cref="JsonException">The type cannot read the row.</exception>
    public static List<SkippedValue> SkippedIn(RowKey key, Row row, RowFormat format, StateJson json, IWriters? writers)
    {
        var upgraded = format.Upgrade(json.Stored.Parse(row.Json)!, row.Upgrades);
        var places = JsonPlace.AllOf(upgraded, json.ContractOf(format.Type));
        List<UnknownMembers> unknown = [.. places.Select(UnknownMembers.TakeFrom).OfType<UnknownMembers>()];
        places.ForEach(place => ChangedProperties.Adapt(place, writers, unknown));
        unknown.ForEach(static each => each.PutBack());
        return CalculatingObject.ValuesIn(key, places, Skips);
    }

    /// <summary>Notes a row that the command reads or replaces.</summary>
    /// <param name="key">Its key.</param>
    /// <param name="format">The format of its table.</param>
    /// <param name="unknown">
    /// What its type lacks. The ignored values of earlier releases are removed from it. Otherwise
    /// <see cref="KeptMembers"/> would refuse copies that these releases allow.
    /// </param>
    public void Note(RowKey key, RowFormat format, List<UnknownMembers>? unknown)
    {
        _used.Add((key, format));
        foreach (var (place, members) in unknown ?? [])
        {
            foreach (var model in PropertyModel.AllOf(place.Contract))
            {
                if (model.Role == PropertyRole.Ignored && IsDoubtful(key, format, place, model))
                {
                    _hasIgnoredValues |= members.Remove(model.Property.Name);
                }
            }
        }
        unknown?.RemoveAll(static each => each.Members.Count == 0);
    }

    /// <param name="changed">The changed rows, whose JSON gets the values. A removed one has no format.</param>
    /// <exception cref="StateFormatException">A value cannot be kept.</exception>
    public void KeepIn(List<(RowKey Key, RowFormat? Format, byte[] Json)> changed)
    {
        if (changed.TrueForAll(static row => row.Format is null) || !(_hasIgnoredValues || _used.Exists(MayShadow)))
        {
            return;
        }
        var keys = changed.ToLookup(static row => (object)row.Key);
        var isChanged = _used.DistinctBy(static each => each.Key).SelectMany(each => StoredIn(each.Key, each.Format))
            .ToLookup(each => keys.Contains(each.Owner.Row));
        var written = changed.ConvertAll(row => row.Format is null ? [] : WrittenIn(row.Key, row.Format, row.Json));
        ShadowedValues.Keep(isChanged[true], written.SelectMany(static row => row), isChanged[false], Refusal);
        for (var i = 0; i < changed.Count; i++)
        {
            if (written[i].FindAll(static each => each.IsShadowed) is [var first, ..] kept)
            {
                kept.ForEach(value => RefuseIndexed(changed[i].Key, value));
                changed[i] = changed[i] with { Json = RowText.BytesOf(first.Owner.Place.Root.Node) };
                if (kept.Exists(static each => ModelOf(each).IsCalculated))
                {
                    codec.StoreOutline(changed[i].Format!);
                }
            }
        }
    }

    private static bool Skips(JsonPropertyInfo property, JsonTypeInfo owner) =>
        PropertyModel.Of(property, owner).IsSkipped;

    private static PropertyModel ModelOf(SkippedValue value) =>
        PropertyModel.Of(value.Property, value.Owner.Place.Contract);

    private static StateFormatException Refusal(string reason) =>
        new($"{reason} Let the setter keep its value, or give up the stored values with RowUpgrade.Remove.");

    /// <summary>An index has the JSON, so it would not find the row by the value that the application sees.</summary>
    private void RefuseIndexed(RowKey key, SkippedValue value)
    {
        if (IndexesOn(key, value).Any())
        {
            throw Refusal($"{key} has an indexed value at {value}, which its setter discards.");
        }
    }

    private IEnumerable<DeclaredIndex> IndexesOn(RowKey key, SkippedValue value) =>
        ModelOf(value).IsDerived && value.Owner.Place.Outer is null ? schema.IndexesOn(key.Table, value.Name) : [];

    /// <summary>Whether the stored shapes leave open if a skipped value is data.</summary>
    private bool IsDoubtful(RowKey key, RowFormat format, JsonPlace place, PropertyModel model)
    {
        var history = TableHistory.Of(before, format, json);
        var path = $"{place.Path}.{model.Property.Name}";
        return model.IsCalculated
            ? history.LacksRole(path, before.Find(key)!)
            : history.At(path, before.Find(key)!).All(static value => value.Role != PropertyRole.Stored);
    }

    private bool MayShadow((RowKey Key, RowFormat Format) used) => before.Find(used.Key) is { } row
        && TableHistory.Of(before, used.Format, json) is var history
        && Array.Exists(history.Own, own => own.IsCalculated && history.LacksRole(own.Path, row))
        && !(row.Upgrades == used.Format.Version && json.Inferred.GivesAgain(row.Json, used.Format.Type));

    private List<SkippedValue> WrittenIn(RowKey key, RowFormat format, byte[] row) =>
        CalculatingObject.ValuesIn(key, JsonPlace.AllOf(json.Stored.Parse(row), json.ContractOf(format.Type)), Skips);

    private List<SkippedValue> StoredIn(RowKey key, RowFormat format)
    {
        if (before.Find(key) is not { } row)
        {
            return [];
        }
        // A value that is absent after a function was removed on purpose. Otherwise it can be an omitted 0.
        var mayOmit = format.Upgrades.Skip((int)row.Upgrades).All(static each => RowUpgrade.ShapeOf(each).From != null);
        try
        {
            var values = SkippedIn(key, row, format, json, codec.WritersOf(row, format));
            foreach (var value in values.Where(each => each.Json is not null || (mayOmit && !ModelOf(each).IsDerived)))
            {
                // An existing index gets the value that the application sees, as in the release that has built it.
                value.IsShadowed = value.Differs && IsDoubtful(key, format, value.Owner.Place, ModelOf(value))
                    && !(IndexesOn(key, value).Any(index => index.ExistsIn(before)) && value.Varies);
            }
            return values;
        }
        catch (Exception e) when (e is JsonException or NotSupportedException or ArgumentException)
        {
            return []; // Each read of this row throws, so the command repairs it by a new value.
        }
    }
}
