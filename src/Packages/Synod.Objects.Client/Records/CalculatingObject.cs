using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Synod.Primitives.Json;

namespace Synod.Objects.Client.Records;

/// <summary>A struct that calculates properties, before or after a change. See <see cref="ShadowedValues"/>.</summary>
/// <param name="Place">Its JSON.</param>
/// <param name="Row">Identifies its stored object, or its entry of a stored map.</param>
/// <param name="Content">All that its type reads. A calculation is left out, because a clock can change it.</param>
/// <param name="Item">The content of the outermost item of a list that it belongs to; null outside of lists.</param>
internal sealed record CalculatingObject(JsonPlace Place, object Row, string Content, string? Item)
{
    /// <summary>Its row and its path there, with indexes and keys.</summary>
    public (object Row, string Path) Address { get; } = (Row, Place.Node.GetPath()[Place.Root.Node.GetPath().Length..]);

    /// <summary>The JSON that its type writes for it.</summary>
    public JsonNode Rewritten => field ??= Place.RewriteKnown();

    /// <summary>The calculated properties of all structs in a row.</summary>
    public static List<SkippedValue> ValuesIn(object row, IEnumerable<JsonPlace> places)
    {
        var objects = places.Where(static place => place.Node is JsonObject && CalculationsOf(place).Any());
        return
        [
            .. from inItem in objects.GroupBy(OutermostItemOf)
               let item = inItem.Key is { } outer ? ContentOf(outer) : null
               from place in inItem
               let owner = new CalculatingObject(place, row, ContentOf(place), item)
               from property in CalculationsOf(place)
               select new SkippedValue(owner, property),
        ];
    }

    private static IEnumerable<JsonPropertyInfo> CalculationsOf(JsonPlace place) =>
        from property in place.Contract.Properties
        where place.Contract.Type.IsValueType && property is { Get: not null, IsExtensionData: false }
        where !JsonPlace.IsRead(property, place.Contract)
        select property;

    private static JsonPlace? OutermostItemOf(JsonPlace place) => place.Outer is { } outer
        ? OutermostItemOf(outer) ?? (outer.Contract.Kind == JsonTypeInfoKind.Enumerable ? place : null)
        : null;

    private static string ContentOf(JsonPlace place)
    {
        var json = place.RewriteKnown();
        foreach (var part in JsonPlace.AllOf(json, place.Declared))
        {
            foreach (var property in CalculationsOf(part))
            {
                (part.Node as JsonObject)?.Remove(property.Name);
            }
        }
        return json.ToJsonString();
    }
}
