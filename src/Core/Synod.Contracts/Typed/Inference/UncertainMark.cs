using System.Text.Json.Nodes;

namespace Synod.Contracts.Typed;

/// <summary>
/// <c>["$uncertain",[107]]</c> holds stored values whose object is not known. A version that skips the property does
/// not notice it. One that stores the property fails, because no type has such a list.
/// </summary>
internal static class UncertainMark
{
    /// <summary>It is stored.</summary>
    private const string Tag = "$uncertain";

    /// <summary>
    /// A mark grows beyond this only by a single change. Otherwise an item that outlives many others would collect
    /// their outdated calculations without end.
    /// </summary>
    private const int CollectedValuesMax = 16;

    public static bool Is(JsonNode? json) => json is JsonArray and [JsonValue tag, JsonArray] && tag.ToString() == Tag;

    public static string Of(IEnumerable<SkippedValue> origins)
    {
        List<string[]> values = [.. origins.Select(static origin => ValuesIn(origin.Json ?? "null"))];
        var countMax = values.Select(static each => each.Length).Append(values.Count).Append(CollectedValuesMax).Max();
        var kept = values.SelectMany(static each => each).Distinct().Take(countMax);
        return $"[\"{Tag}\",[{string.Join(',', kept)}]]";
    }

    private static string[] ValuesIn(string json) => JsonNode.Parse(json) is { } node && Is(node)
        ? [.. node[1]!.AsArray().Select(static value => value?.ToJsonString() ?? "null")]
        : [json];
}
