using System.Collections;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Synod.Primitives.Json;

namespace Synod.Objects.Client.Records;

/// <summary>Finds stored values that their present type cannot hold, but System.Text.Json reads anyway.</summary>
internal static class NarrowedTypes
{
    /// <exception cref="JsonException">The type would read another value.</exception>
    public static void Check(JsonPlace place)
    {
        switch (place.Contract.Kind, place.Node)
        {
            case (not JsonTypeInfoKind.None, _) when place.HasOwnNumbers:
                break;
            case (JsonTypeInfoKind.None, JsonValue value):
                CheckScalar(place, value);
                break;
            case (JsonTypeInfoKind.Enumerable, JsonArray items):
                CheckCount(place, items);
                break;
            case (JsonTypeInfoKind.Dictionary, JsonObject entries):
                CheckKeys(place, entries);
                break;
        }
    }

    private static void CheckScalar(JsonPlace place, JsonValue value)
    {
        var type = place.Contract.Type;
        if (value.GetValueKind() == JsonValueKind.Number
            && (type == typeof(double) || type == typeof(float) || type == typeof(decimal) || type == typeof(Half))
            && place.Rewrite() is { } read && (read.GetValueKind() == JsonValueKind.Number
                ? !JsonNode.DeepEquals(value, read)
                : read.ToString().EndsWith("Infinity", StringComparison.Ordinal)))
        {
            throw new JsonException($"{place.Path} is {value}, which a {type.Name} would round to {read}.");
        }
        if (type == typeof(DateTimeOffset) && value.TryGetValue(out DateTime time)
            && time.Kind == DateTimeKind.Unspecified)
        {
            throw new JsonException($"{place.Path} has no offset, so its time would depend on the machine.");
        }
    }

    private static void CheckCount(JsonPlace place, JsonArray items)
    {
        var type = place.Contract.Type;
        if (!type.IsArray && !(type.IsGenericType && type.GetGenericTypeDefinition() == typeof(List<>))
            && place.Read() is IEnumerable read && read.Cast<object>().Count() < items.Count)
        {
            throw new JsonException($"{place.Path} has equal items, which a set would drop.");
        }
    }

    /// <summary>The text of a local time depends on the machine, and an enum can have second names.</summary>
    private static void CheckKeys(JsonPlace place, JsonObject entries)
    {
        var type = place.Contract.KeyType!;
        if (type != typeof(string) && type != typeof(DateTime) && place.Rewrite() is JsonObject read
            && (!type.IsEnum || read.Count < entries.Count)
            && entries.FirstOrDefault(entry => !read.ContainsKey(entry.Key)).Key is { } lost)
        {
            throw new JsonException($"{place.Path} has the key {lost}, which a {type.Name} would change.");
        }
    }
}
