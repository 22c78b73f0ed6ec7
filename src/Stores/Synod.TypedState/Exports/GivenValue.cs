using System.Text.Json.Nodes;
using Synod.Contracts.Typed;
using Synod.TypedState.Json;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Exports;

/// <summary>Checks JSON that a person has written.</summary>
internal static class GivenValue
{
    /// <summary>
    /// The application's type must write the same JSON again. Otherwise a forgotten property would get its default, and
    /// a change of a calculated one would be lost.
    /// </summary>
    /// <exception cref="StateFormatException">The type would store another value.</exception>
    public static void RequireSame(JsonNode? given, JsonNode? written)
    {
        if (Differences(given, written, RowPath.Root).FirstOrDefault() is { } difference)
        {
            throw new StateFormatException(difference);
        }
    }

    /// <summary>Null unless the value is a time whose meaning does not depend on the zone of this machine.</summary>
    public static DateTimeOffset? TimeWithOffsetIn(JsonNode? value) => RowText.Reparsed(value) is JsonValue text
        && text.TryGetValue(out DateTime time) && time.Kind != DateTimeKind.Unspecified
            ? text.GetValue<DateTimeOffset>()
            : null;

    private static IEnumerable<string> Differences(JsonNode? given, JsonNode? written, string path) =>
        (given, written) switch
        {
            _ when JsonNode.DeepEquals(given, written) => [],
            (JsonObject one, JsonObject other) => DifferencesOfObjects(one, other, path),
            (JsonArray one, JsonArray other) when one.Count == other.Count => DifferencesOfArrays(one, other, path),
            _ when TimeWithOffsetIn(given) is { } time && time == TimeWithOffsetIn(written) => [],
            _ => [$"{path} would be stored as {RowText.Shown(written)}. Write that, if you mean it."],
        };

    private static IEnumerable<string> DifferencesOfObjects(JsonObject given, JsonObject written, string path)
    {
        var changed = written.SelectMany(each => given.ContainsKey(each.Key)
            ? Differences(given[each.Key], each.Value, $"{path}.{each.Key}")
            : [$"{path}.{each.Key} is missing, and would become {RowText.Shown(each.Value)}. Write every property."]);
        // A type can omit these values when it writes.
        var lost = from each in given
                   where !written.ContainsKey(each.Key) && RowText.Shown(each.Value) is not ("null" or "0" or "false")
                   select $"{path}.{each.Key} would not be stored. Remove it.";
        return changed.Concat(lost);
    }

    private static IEnumerable<string> DifferencesOfArrays(JsonArray given, JsonArray written, string path)
    {
        // A set can have another order in each process.
        return Sorted(given).SequenceEqual(Sorted(written))
            ? []
            : given.SelectMany((item, index) => Differences(item, written[index], $"{path}[{index}]"));

        static IEnumerable<string> Sorted(JsonArray items) => items.Select(RowText.Shown).Order(StringComparer.Ordinal);
    }
}
