using System.Text.Json.Nodes;
using Synod.TypedState.Exports;
using Synod.TypedState.Json;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Contract;

/// <summary>Compares a value with what is left of it after a conversion and its way back.</summary>
internal static class LostValue
{
    /// <summary>The first place that differs, with both values; null if the result only has more properties.</summary>
    public static string? Between(JsonNode? before, JsonNode? after, string path = RowPath.Root) =>
        (before, after) switch
        {
            _ when JsonNode.DeepEquals(before, after) => null,
            // A null may be absent, because a cluster that imports an older format can lack its defaults.
            (JsonObject one, JsonObject other) => FirstOf(one.Select(each =>
                each.Value is null || other.ContainsKey(each.Key)
                    ? Between(each.Value, other[each.Key], $"{path}.{each.Key}")
                    : $"{RowPath.Shown($"{path}.{each.Key}")} does not come back")),
            (JsonArray one, JsonArray other) when one.Count == other.Count =>
                FirstOf(one.Zip(other, (item, same) => Between(item, same, path + RowPath.Items))),
            _ when IsSameTime(before, after) => null,
            _ => $"{RowPath.Shown(path)} is {RowText.Shown(before)}, and comes back as {RowText.Shown(after)}",
        };

    private static string? FirstOf(IEnumerable<string?> differences) => differences.OfType<string>().FirstOrDefault();

    private static bool IsSameTime(JsonNode? one, JsonNode? other) =>
        GivenValue.TimeWithOffsetIn(one) is { } time && time == GivenValue.TimeWithOffsetIn(other);
}
