using System.Text.Json.Nodes;

namespace Synod.Contracts.Typed;

/// <summary>A property in the JSON of a row that the present type does not store.</summary>
/// <param name="Owner">Its object.</param>
/// <param name="OwnerPath">The <see cref="RowPath"/> of that.</param>
/// <param name="Name">Its name.</param>
/// <param name="Value">Its value.</param>
internal sealed record LooseProperty(JsonObject Owner, string OwnerPath, string Name, JsonNode? Value)
{
    public string Path => $"{OwnerPath}.{Name}";

    public static List<LooseProperty> AllIn(JsonNode? value, Layout layout) =>
    [
        .. from each in layout.ObjectsIn(value)
           from name in each.UnknownNames
           select new LooseProperty(each.Members, each.Layout.Shape.Path, name, each.Members[name]),
    ];

    public static List<LooseProperty> AllOf(IEnumerable<UnknownMembers> unknown) =>
    [
        .. from each in unknown
           from member in each.Members
           select new LooseProperty(each.Place.Node.AsObject(), each.Place.Path, member.Key, member.Value),
    ];

    /// <summary>Adds properties to the JSON that the type has written for the value that they are from.</summary>
    /// <exception cref="StateFormatException">The type has dropped one of their objects.</exception>
    public static byte[] AddTo(byte[] written, List<LooseProperty> properties)
    {
        if (properties is [])
        {
            return written;
        }
        var root = RowText.Parse(written);
        foreach (var property in properties)
        {
            if (SamePlaceIn(root, property.Owner) is not JsonObject owner)
            {
                throw new StateFormatException($"This version would lose {property.Path}. Use one that has it.");
            }
            owner.TryAdd(property.Name, property.Value?.DeepClone());
        }
        return RowText.BytesOf(root);
    }

    private static JsonNode? SamePlaceIn(JsonNode? root, JsonNode part) => part.Parent is null
        ? root
        : (part.Parent, SamePlaceIn(root, part.Parent)) switch
        {
            (JsonArray, JsonArray items) => items.ElementAtOrDefault(part.GetElementIndex()),
            (JsonObject, JsonObject members) => members[part.GetPropertyName()],
            _ => null,
        };
}
