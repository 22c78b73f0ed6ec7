using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Synod.Primitives.Json;

namespace Synod.Objects.Client.Records;

/// <summary>
/// Finds a property that was renamed or moved without a declaration. It would get its default, while its value stays
/// under the old name. A newer class only lacks values, and an older one only lacks properties. A rename does both.
/// </summary>
internal static class RenamedProperties
{
    /// <summary>Also stores nulls and defaults. Otherwise an omitted value would look like a renamed one.</summary>
    public static void StoreAll(JsonTypeInfo type)
    {
        if (type.Type.Assembly == typeof(RenamedProperties).Assembly)
        {
            return;
        }
        foreach (var property in type.Properties)
        {
            if (ConditionOf(property) is JsonIgnoreCondition.WhenWritingNull or JsonIgnoreCondition.WhenWritingDefault)
            {
                property.ShouldSerialize = static (_, _) => true;
            }
        }
    }

    /// <summary>Why the parts of a stored value must not be read, or null.</summary>
    public static string? ProblemIn(IEnumerable<JsonPlace> parts)
    {
        List<(JsonPlace Place, string Name)> unknown = [];
        List<(JsonPlace Place, string Name)> missing = [];
        foreach (var place in parts)
        {
            if (place is { Contract.Kind: JsonTypeInfoKind.Object, Node: JsonObject stored })
            {
                var own = UnknownIn(place, stored).ToList();
                var lacked = MissingIn(place, stored).ToList();
                if (own.Count > 0 && lacked.Count > 0)
                {
                    return $"It has {string.Join(", ", own)}, which {place.Contract.Type.Name} does not store, and "
                        + $"lacks {string.Join(", ", lacked)}. After a rename, keep the stored name with "
                        + $"[JsonPropertyName(\"{own[0]}\")]. {RemedyForRemoval(own[0])}";
                }
                unknown.AddRange(own.Select(name => (place, name)));
                missing.AddRange(lacked.Select(name => (place, name)));
            }
        }
        return unknown.Join(
            missing, static old => old.Name, static now => now.Name,
            static (old, now) => $"It has {old.Name} in {old.Place.Contract.Type.Name}, and lacks it in "
                + $"{now.Place.Contract.Type.Name}. After a move, keep the old property with a setter that passes the "
                + $"value on. {RemedyForRemoval(old.Name)}").FirstOrDefault();
    }

    private static string RemedyForRemoval(string name) => $"If {name} was removed, declare it with [JsonIgnore].";

    /// <summary>The name of a derived class is no property.</summary>
    private static IEnumerable<string> UnknownIn(JsonPlace place, JsonObject stored) => stored
        .Select(static member => member.Key)
        .Where(name => name != "$type" && name != place.Declared.PolymorphismOptions?.TypeDiscriminatorPropertyName)
        .Except(place.Contract.Properties.Select(static property => property.Name));

    private static IEnumerable<string> MissingIn(JsonPlace place, JsonObject stored) =>
        from property in place.Contract.Properties
        where property is { Get: not null, IsExtensionData: false } && JsonPlace.IsRead(property, place.Contract)
        where !stored.ContainsKey(property.Name) && ConditionOf(property) != JsonIgnoreCondition.WhenWriting
        select property.Name;

    private static JsonIgnoreCondition? ConditionOf(JsonPropertyInfo property) => property.AttributeProvider
        ?.GetCustomAttributes(typeof(JsonIgnoreAttribute), inherit: false).OfType<JsonIgnoreAttribute>()
        .FirstOrDefault()?.Condition;
}
