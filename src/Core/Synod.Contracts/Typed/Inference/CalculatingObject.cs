using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace Synod.Contracts.Typed;

/// <summary>Whether an object calculates or ignores a property, so that a read skips its stored value.</summary>
internal delegate bool SkipRule(JsonPropertyInfo property, JsonTypeInfo owner);

/// <summary>An object that skips properties, before or after a change. See <see cref="ShadowedValues"/>.</summary>
/// <param name="Place">Its JSON.</param>
/// <param name="Row">Identifies its row, its stored object, or its entry of a stored map.</param>
/// <param name="Content">All that its type reads. A calculation is left out, because a clock can change it.</param>
/// <param name="Item">The content of the outermost item of a list that it belongs to; null outside of lists.</param>
internal sealed record CalculatingObject(JsonPlace Place, object Row, string Content, string? Item)
{
    /// <summary>Its row and its path there, with indexes and keys.</summary>
    public (object Row, string Path) Address { get; } = (Row, Place.Node.GetPath()[Place.Root.Node.GetPath().Length..]);

    /// <summary>The JSON that its type writes for it.</summary>
    public JsonNode Rewritten => field ??= Place.RewriteKnown(Place.Node);

    /// <summary>The skipped properties of all objects in a row.</summary>
    public static List<SkippedValue> ValuesIn(object row, IEnumerable<JsonPlace> places, SkipRule skips)
    {
        var objects = places.Where(place => place.Node is JsonObject && SkippedIn(place, skips).Any())
            .Where(static place => place.CanBeReadAlone);
        return
        [
            .. from inItem in objects.GroupBy(OutermostItemOf)
               let item = inItem.Key is { } outer ? ContentOf(outer, skips) : null
               from place in inItem
               let owner = new CalculatingObject(place, row, ContentOf(place, skips), item)
               from property in SkippedIn(place, skips)
               select new SkippedValue(owner, property),
        ];
    }

    private static IEnumerable<JsonPropertyInfo> SkippedIn(JsonPlace place, SkipRule skips) =>
        place.Contract.Properties.Where(each => !each.IsExtensionData && skips(each, place.Contract));

    private static JsonPlace? OutermostItemOf(JsonPlace place) => place.Outer is { } outer
        ? OutermostItemOf(outer) ?? (outer.Contract.Kind == JsonTypeInfoKind.Enumerable ? place : null)
        : null;

    private static string ContentOf(JsonPlace place, SkipRule skips)
    {
        var json = place.CanBeReadAlone ? place.RewriteKnown(place.Node) : place.Node.DeepClone();
        foreach (var part in JsonPlace.AllOf(json, place.Declared))
        {
            foreach (var property in SkippedIn(part, skips))
            {
                (part.Node as JsonObject)?.Remove(property.Name);
            }
        }
        return json.ToJsonString();
    }
}
