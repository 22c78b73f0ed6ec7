using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Synod.Primitives.Json;
using Synod.TypedState.Json;

namespace Synod.TypedState.Exports;

/// <summary>Says what to write for a value that the serializer cannot convert.</summary>
internal static class ValueAdvice
{
    /// <returns>Null if the error is not about a single value of a known type.</returns>
    public static string? For(JsonException error, JsonNode row, JsonTypeInfo contract) =>
        JsonPlace.AllOf(row, contract, static _ => true).Find(each => each.Node.GetPath() == error.Path) is { } place
        && FormOf(place.Contract) is { } form
            ? $"{error.Path} cannot be {RowText.Shown(place.Node)}. Write {form}."
            : null;

    private static string? FormOf(JsonTypeInfo contract) => Type.GetTypeCode(contract.Type) switch
    {
        _ when contract.Type.IsEnum => $"one of these: {string.Join(", ", MembersOf(contract))}",
        TypeCode.Boolean => "true or false, without quotes",
        TypeCode.String => "a text in quotes",
        >= TypeCode.SByte and <= TypeCode.UInt64 => $"a whole number that fits {contract.Type.Name}, without quotes",
        >= TypeCode.Single and <= TypeCode.Decimal => "a number such as 12.5, without quotes",
        _ when contract.Type == typeof(DateTime) || contract.Type == typeof(DateTimeOffset) =>
            "a time such as \"2030-01-31T12:00:00Z\"",
        _ when contract.Type == typeof(DateOnly) => "a date such as \"2030-01-31\"",
        _ => null,
    };

    private static IEnumerable<string> MembersOf(JsonTypeInfo contract) =>
        from name in Enum.GetNames(contract.Type)
        let json = JsonSerializer.Serialize(Enum.Parse(contract.Type, name), contract)
        select json.StartsWith('"') ? json : $"{json} for {name}";
}
