using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace Synod.Contracts.Typed;

/// <summary>A stored value that is in the field of its property, while the getter returns another one.</summary>
internal sealed record HiddenValue(PropertyModel Model, JsonNode? Stored)
{
    /// <summary>Null if the getter hides nothing, or if the field has not got the stored value.</summary>
    public static HiddenValue? In(JsonPlace place, PropertyModel model, JsonNode? stored)
    {
        if (model is not { Role: PropertyRole.Stored, HasOwnGetter: true, Property.CustomConverter: null }
            || !TryWriteField(model, place.Read(), out var field))
        {
            return null;
        }
        var contract = ChangedProperties.LenientContractOf(model);
        var expected = JsonSerializer.SerializeToNode(stored.Deserialize(contract), contract);
        return JsonNode.DeepEquals(expected, field) ? new(model, stored) : null;
    }

    /// <summary>Gives the JSON of a field, if that differs from the result of its getter.</summary>
    public static bool TryWriteField(PropertyModel model, object owner, out JsonNode? json)
    {
        json = null;
        var type = model.Property.PropertyType;
        var value = model.Field?.GetValue(owner);
        var fitsProperty = value is null ? AbsentValue.ZeroOf(type) is null : type.IsInstanceOfType(value);
        if (!model.HasField || !fitsProperty)
        {
            return false;
        }
        var contract = ChangedProperties.LenientContractOf(model);
        json = JsonSerializer.SerializeToNode(value, contract);
        // An object that is written alone would repeat the ids of its row.
        var hasIds = contract.Options.ReferenceHandler == ReferenceHandler.Preserve && json is JsonObject or JsonArray;
        return !hasIds
            && !JsonNode.DeepEquals(json, JsonSerializer.SerializeToNode(model.Property.Get!(owner), contract));
    }

    public bool Contains(JsonNode? part) => part is not null && (part == Stored || Contains(part.Parent));
}

/// <summary>
/// Stores the field of each property for which a command has read a <see cref="HiddenValue"/>. A field stays with its
/// object through moves and copies, and an assignment replaces it.
/// </summary>
internal sealed class HiddenValues(StateJson json, StateSchema schema)
{
    private readonly List<PropertyModel> _properties = [];

    public void Note(List<HiddenValue> values) =>
        _properties.AddRange([.. values.Select(static each => each.Model).Except(_properties)]);

    /// <param name="key">The key of a changed row.</param>
    /// <param name="value">Its value.</param>
    /// <param name="type">Its declared type.</param>
    /// <param name="shown">Its JSON with the results of the getters.</param>
    public byte[] KeepIn(RowKey key, object value, Type type, byte[] shown)
    {
        var row = json.Stored.Parse(shown);
        return Keep(key, value, type, row) ? StoredJson.BytesOf(row) : shown;
    }

    private bool Keep(RowKey key, object? value, Type type, JsonNode? node)
    {
        var isChanged = false;
        foreach (var part in JsonPart.AllIn(value, node, type, json.ContractOf(type).Options).ToList())
        {
            foreach (var model in _properties.Where(each => each.Owner.Type == part.Contract.Type))
            {
                // An index has the JSON, and must find the row by the value that the application sees.
                var isIndexed = part.Json.Parent is null && schema.IndexesOn(key.Table, model.Property.Name).Any();
                if (!isIndexed && HiddenValue.TryWriteField(model, part.Value, out var field))
                {
                    part.Json[model.Property.Name] = field;
                    Keep(key, model.Field!.GetValue(part.Value), model.Property.PropertyType, field);
                    isChanged = true;
                }
            }
        }
        return isChanged;
    }
}
