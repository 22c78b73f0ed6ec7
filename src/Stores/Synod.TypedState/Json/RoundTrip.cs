using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Synod.Contracts.Typed;
using Synod.Primitives.Json;

namespace Synod.TypedState.Json;

/// <summary>Explains why a value is another one after it was written as JSON and read.</summary>
internal static class RoundTrip
{
    /// <summary>A lost value also changes what is calculated from it, so a calculated one is named last.</summary>
    public static StateFormatException Refusal(JsonTypeInfo contract, JsonNode? written, JsonNode? read)
    {
        var differences = DifferencesOf(written, read, "$", JsonPlace.AllOf(written, contract));
        var (path, isCalculated) = differences.OrderBy(static each => each.IsCalculated).First();
        var remedy = isCalculated
            ? "That property is calculated from something that is not stored, such as the clock. Mark it with "
                + "[JsonIgnore], or make it a method."
            : "Give that property a setter, which may be private, or a constructor parameter. If JsonIgnore omits it, "
                + "remove its initializer. A Stack is read in reverse; use a List.";
        return new($"{contract.Type.Name} changes at {path} when it is written as JSON and read. {remedy}");
    }

    private static IEnumerable<(string Path, bool IsCalculated)> DifferencesOf(
        JsonNode? written, JsonNode? read, string path, List<JsonPlace> places) => (written, read) switch
        {
            _ when JsonNode.DeepEquals(written, read) => [],
            (JsonObject before, JsonObject after) => before.Concat(after).Select(static each => each.Key).Distinct()
                .Where(name => !JsonNode.DeepEquals(before[name], after[name]))
                .SelectMany(name => IsCalculated(places.Find(place => place.Node == before), name)
                    ? [($"{path}.{name}", true)]
                    : DifferencesOf(before[name], after[name], $"{path}.{name}", places))
                .DefaultIfEmpty((path, false)),
            (JsonArray before, JsonArray after) when before.Count == after.Count =>
                before.Zip(after).SelectMany(pair => DifferencesOf(pair.First, pair.Second, path + "[]", places)),
            _ => [(path, false)],
        };

    private static bool IsCalculated(JsonPlace? owner, string name) => owner is not null
        && owner.Contract.Properties.Any(property => property.Name == name && property.Get is not null
            && !JsonPlace.IsRead(property, owner.Contract) && StateJson.FieldOf(property) is null);
}
