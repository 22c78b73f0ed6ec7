using System.Text.Json;
using System.Text.Json.Nodes;

namespace Synod.Contracts.Typed;

/// <summary>Keeps the <see cref="ShadowedValues"/> of the releases up to 0.3.0 through one command.</summary>
internal sealed class EarlierRows(Rows before, StateJson json, RowCodec codec)
{
    private const string Remedy =
        " Give the property a setter to keep its values, or add an upgrade that removes them.";

    private readonly List<(RowKey Key, RowFormat Format)> _used = [];

    /// <summary>Notes a row that the command reads or replaces.</summary>
    public void Note(RowKey key, RowFormat format) => _used.Add((key, format));

    /// <param name="changed">The changed rows, whose JSON gets the values. A removed one has no format.</param>
    /// <exception cref="StateFormatException">It is not certain which object has a value.</exception>
    public void KeepIn(List<(RowKey Key, RowFormat? Format, byte[] Json)> changed)
    {
        if (changed.TrueForAll(static row => row.Format is null) || !_used.Exists(MayShadow))
        {
            return;
        }
        var keys = changed.ToLookup(static row => (object)row.Key);
        var isChanged = _used.DistinctBy(static each => each.Key).SelectMany(each => StoredIn(each.Key, each.Format))
            .ToLookup(each => keys.Contains(each.Place.Row));
        var nodes = changed.ConvertAll(row => row.Format is null ? null : json.Stored.Parse(row.Json));
        var written = changed.SelectMany((row, i) => WrittenIn(row.Key, row.Format, nodes[i]));
        var heirs = new ShadowedValues([.. isChanged[true]], [.. written])
            .Keep(isChanged[false], static reason => new StateFormatException(reason + Remedy));
        for (var i = 0; i < changed.Count; i++)
        {
            if (heirs.Contains(changed[i].Key))
            {
                changed[i] = changed[i] with { Json = StoredJson.BytesOf(nodes[i]) };
                codec.StoreOutline(changed[i].Format!);
            }
        }
    }

    private bool MayShadow((RowKey Key, RowFormat Format) used) => before.Find(used.Key) is { } row
        && TableHistory.Of(before, used.Format, json) is var history
        && Array.Exists(history.Own, own => own.Role == PropertyRole.Calculated && history.LacksRole(own.Path, row))
        && !(row.Upgrades == used.Format.Version && json.Stored.GivesAgain(row.Json, used.Format.Type));

    private IEnumerable<CalculatingObject> WrittenIn(RowKey key, RowFormat? format, JsonNode? node) =>
        format is null ? [] : CalculatingObject.WrittenIn(key, JsonPlace.AllOf(node, json.ContractOf(format.Type)));

    private List<CalculatingObject> StoredIn(RowKey key, RowFormat format)
    {
        if (before.Find(key) is not { } row)
        {
            return [];
        }
        var history = TableHistory.Of(before, format, json);
        var places = JsonPlace.AllOf(
            format.Upgrade(json.Stored.Parse(row.Json)!, row.Upgrades), json.ContractOf(format.Type));
        // A value that is absent after a function was removed on purpose. Otherwise it can be an omitted 0.
        var mayOmit = format.Upgrades.Skip((int)row.Upgrades).All(static each => RowUpgrade.ShapeOf(each).From != null);
        try
        {
            foreach (var place in places)
            {
                UnknownMembers.TakeFrom(place);
                ChangedProperties.Adapt(place, new RowWriters(history, row));
            }
            return
            [
                .. CalculatingObject.StoredIn(key, places, (place, property) =>
                    PropertyModel.Of(property, place.Contract).Role == PropertyRole.Calculated
                    && history.LacksRole($"{place.Path}.{property.Name}", row)
                    && (mayOmit || place.StoredNameOf(property) is not null)),
            ];
        }
        catch (Exception e) when (e is JsonException or NotSupportedException or ArgumentException)
        {
            return []; // Each read of this row throws, so the command repairs it by a new value.
        }
    }
}
