using System.Text.Json.Nodes;

namespace Synod.Contracts.Typed;

/// <summary>A property with a varying default that an object lacks. Each read gives it today's value.</summary>
/// <param name="Owner">The object, in the own format.</param>
/// <param name="Name">The name of the property in the JSON.</param>
internal sealed record AbsentDefault(JsonNode Owner, string Name)
{
    public static List<AbsentDefault> AllIn(Row row, RowFormat format, StateJson json) =>
    [
        .. from place in JsonPlace.AllOf(
            format.Upgrade(json.Stored.Parse(row.Json)!, row.Upgrades), json.ContractOf(format.Type))
           where place.Node is JsonObject
           from model in PropertyModel.AllOf(place.Contract)
           where place.StoredNameOf(model.Property) is null && model.HasVaryingDefault
           select new AbsentDefault(place.Node, model.Property.Name),
    ];

    /// <summary>The object at the place of the owner in another form of the row, or null.</summary>
    public JsonObject? OwnerIn(JsonNode row) => Follow(Owner, row) as JsonObject;

    private static JsonNode? Follow(JsonNode node, JsonNode row)
    {
        if (node.Parent is not { } parent)
        {
            return row;
        }
        return (parent, Follow(parent, row)) switch
        {
            (JsonObject, JsonObject members) => members[node.GetPropertyName()],
            (JsonArray, JsonArray items) => items.ElementAtOrDefault(node.GetElementIndex()),
            _ => null,
        };
    }
}
