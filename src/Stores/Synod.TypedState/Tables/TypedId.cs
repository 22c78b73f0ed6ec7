using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Synod.Contracts.Typed;
using Synod.Primitives.Json;
using Synod.TypedState.Json;
using Synod.TypedState.Replication;

namespace Synod.TypedState.Tables;

/// <summary>
/// Turns an id into the key of a row, and back. An id is a text, an integer or a Guid, a type with one such property,
/// or a type whose converter writes one. Keys are stored, so their form must not change.
/// </summary>
internal sealed class TypedId
{
    private const string Integer = "integer";
    private const string Converted = "converted";

    /// <summary>Every integer has this many characters, so the order of the texts is that of the numbers.</summary>
    private const int Width = 20;

    /// <summary>A negative number is stored as a minus, and its sum with this.</summary>
    private const ulong NegativeBase = 10_000_000_000_000_000_000;

    private readonly JsonTypeInfo _contract;
    private readonly JsonPropertyInfo? _inner;

    /// <exception cref="StateFormatException">The type is no id.</exception>
    public TypedId(JsonTypeInfo contract)
    {
        _contract = contract;
        _inner = InnerOf(contract);
        var hasConverter = !JsonPlace.IsBuiltIn(contract.Converter)
            && contract.Converter.GetType().DeclaringType != typeof(ExactValues);
        Kind = KindOf(_inner?.PropertyType ?? contract.Type) ?? (hasConverter
            ? Converted
            : throw new StateFormatException(
                $"{contract.Type.Name} cannot be the key of a table. Use a text, an integer, a Guid, or a type with "
                + "one such property. Mark its further properties with [JsonIgnore]."));
    }

    /// <summary>What two versions must agree on to find each other's rows.</summary>
    public string Kind { get; }

    /// <summary>The property of a type such as <c>record struct OrderId(Guid Value)</c>; otherwise null.</summary>
    public static JsonPropertyInfo? InnerOf(JsonTypeInfo contract) =>
        contract is { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null }
        && contract.Properties.Where(each => !each.IsExtensionData && (IsWritten(each) || each.Set is not null))
            .ToList() is [{ CustomConverter: null } only]
        && IsWritten(only) && JsonPlace.IsRead(only, contract)
        && (only.NumberHandling ?? contract.NumberHandling) is null
        && KindOf(only.PropertyType) is not null
            ? only
            : null;

    /// <exception cref="ArgumentException">The id has no value.</exception>
    public string TextOf(object id)
    {
        var value = _inner is null ? id : _inner.Get!(id);
        if (Kind == Converted)
        {
            var json = JsonSerializer.SerializeToElement(id, _contract);
            value = json.ValueKind == JsonValueKind.String ? json.GetString()
                : long.TryParse(json.GetRawText(), CultureInfo.InvariantCulture, out var number) ? number
                : null;
        }
        return value switch
        {
            null => throw new ArgumentException($"This {_contract.Type.Name} has no text or integer.", nameof(id)),
            _ when KindOf(value.GetType()) == Integer => TextOfNumber(EnumMembers.NumberOf(value)),
            _ => value.ToString()!,
        };
    }

    /// <summary>Null if no id has this key.</summary>
    public object? IdOf(string key)
    {
        if (Kind is Integer or Converted && key.Length == Width
            && ulong.TryParse(key.TrimStart('-'), CultureInfo.InvariantCulture, out var digits)
            && Read(key[0] == '-' ? (decimal)digits - NegativeBase : digits, key) is { } numbered)
        {
            return numbered;
        }
        return Kind == Integer ? null : Read(key, key);
    }

    public StateFormatException Refusal(RowKey key) => new(
        $"The key of {key} is no {_contract.Type.Name}. Keep the type of a table's keys, or move its rows to a new "
        + "table.");

    private static bool IsWritten(JsonPropertyInfo property) => property.Get is not null
        && property.AttributeProvider?.GetCustomAttributes(typeof(JsonIgnoreAttribute), inherit: false)
            is not [JsonIgnoreAttribute { Condition: JsonIgnoreCondition.WhenWriting }];

    private static string? KindOf(Type type) =>
        !type.IsEnum && Type.GetTypeCode(type) is >= TypeCode.SByte and <= TypeCode.UInt64 ? Integer
        : type.FullName is "System.String" or "System.Guid" ? type.Name
        : null;

    public static string TextOfNumber(Int128 number) => number < 0
        ? string.Create(CultureInfo.InvariantCulture, $"-{number + NegativeBase:D19}")
        : string.Create(CultureInfo.InvariantCulture, $"{number:D20}");

    private object? Read(JsonNode value, string key)
    {
        try
        {
            var id = (_inner is null ? value : new JsonObject { [_inner.Name] = value }).Deserialize(_contract);
            return id is not null && TextOf(id) == key ? id : null;
        }
        catch (Exception e) when (e is JsonException or FormatException or ArgumentException)
        {
            return null; // The caller names the key and the type.
        }
    }
}
