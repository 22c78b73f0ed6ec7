using System.Runtime.CompilerServices;
using System.Text.Json;
using Synod.Api.Console.Tables;
using Synod.Contracts.Typed;

namespace Synod.RowAccess;

/// <summary>
/// Reads JSON that a person has written. The application's type must write the same JSON again. Otherwise a forgotten
/// property would get its default, and a change of a calculated one would be lost.
/// </summary>
internal static class GivenValue
{
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> s_withoutNulls = [];

    /// <exception cref="StateFormatException">The type would store another value.</exception>
    /// <exception cref="JsonException">A property that is not nullable has null.</exception>
    public static object Read(byte[] given, Type type, StateJson json)
    {
        var value = json.Read(given, type, "this value") ?? throw new StateFormatException("A row cannot be null.");
        var written = json.Stored.WriteWithNulls(value, type);
        if (Differences(RowJson.Parse(given), RowJson.Parse(written), "$").FirstOrDefault() is { } difference)
        {
            throw new StateFormatException(difference);
        }
        RefuseNulls(value, type, json);
        json.Stored.EnumsOf(written, type, 0).ForEach(RefuseUnnamed);
        return value;
    }

    /// <summary>Whether the value is a time whose meaning does not depend on the zone of this machine.</summary>
    public static bool IsTimeWithOffset(JsonElement value) => value.ValueKind == JsonValueKind.String
        && value.TryGetDateTime(out var time) && time.Kind != DateTimeKind.Unspecified;

    private static void RefuseNulls(object value, Type type, StateJson json)
    {
        var options = s_withoutNulls.GetValue(
            json.ContractOf(type).Options,
            static own => new(own) { RespectNullableAnnotations = true, DefaultIgnoreCondition = default });
        JsonSerializer.Serialize(Stream.Null, value, options.GetTypeInfo(type));
    }

    private static void RefuseUnnamed(StoredEnum value)
    {
        var text = Enum.ToObject(value.Type, unchecked((long)value.Number)).ToString();
        if (value.Number != 0 && text is ['-' or (>= '0' and <= '9'), ..])
        {
            throw new StateFormatException($"{value.Path} is {text}, which is no member of {value.Type.Name}.");
        }
    }

    private static IEnumerable<string> Differences(JsonElement given, JsonElement written, string path) =>
        (given.ValueKind, written.ValueKind) switch
        {
            _ when JsonElement.DeepEquals(given, written) || IsSameTime(given, written) => [],
            (JsonValueKind.Object, JsonValueKind.Object) => DifferencesOfObjects(given, written, path),
            (JsonValueKind.Array, JsonValueKind.Array) when given.GetArrayLength() == written.GetArrayLength() =>
                DifferencesOfArrays(given, written, path),
            _ => [$"{path} would be stored as {written.GetRawText()}. Write that, if you mean it."],
        };

    private static IEnumerable<string> DifferencesOfObjects(JsonElement given, JsonElement written, string path)
    {
        var rest = given.EnumerateObject().ToDictionary(static each => each.Name, static each => each.Value);
        foreach (var property in written.EnumerateObject())
        {
            var inner = $"{path}.{property.Name}";
            var differences = rest.Remove(property.Name, out var value)
                ? Differences(value, property.Value, inner)
                : [$"{inner} is missing, and would become {property.Value.GetRawText()}. Write every property."];
            foreach (var difference in differences)
            {
                yield return difference;
            }
        }
        // A type can omit these values when it writes.
        foreach (var (name, _) in rest.Where(static each => each.Value.GetRawText() is not ("null" or "0" or "false")))
        {
            yield return $"{path}.{name} would not be stored. Remove it.";
        }
    }

    private static IEnumerable<string> DifferencesOfArrays(JsonElement given, JsonElement written, string path)
    {
        // A set can have another order in each process.
        return Sorted(given).SequenceEqual(Sorted(written)) ? [] : given.EnumerateArray().Zip(written.EnumerateArray())
            .SelectMany((pair, index) => Differences(pair.First, pair.Second, $"{path}[{index}]"));

        static IEnumerable<string> Sorted(JsonElement items) => items.EnumerateArray()
            .Select(static item => JsonSerializer.Serialize(item, RowJson.Default.JsonElement))
            .Order(StringComparer.Ordinal);
    }

    private static bool IsSameTime(JsonElement given, JsonElement written) =>
        IsTimeWithOffset(given) && IsTimeWithOffset(written)
        && given.GetDateTimeOffset() == written.GetDateTimeOffset();
}
