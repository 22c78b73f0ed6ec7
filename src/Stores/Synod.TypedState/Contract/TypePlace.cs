using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Synod.Primitives.Json;
using Synod.TypedState.Json;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Contract;

/// <summary>A place in a type, with the declarations that decide how its value is written.</summary>
/// <param name="Path">Its <see cref="RowPath"/>.</param>
/// <param name="Type">Its declared type.</param>
/// <param name="Property">Null for a row, and for an item of a collection.</param>
/// <param name="Numbers">The format of its numbers.</param>
internal sealed record TypePlace(string Path, Type Type, JsonPropertyInfo? Property, JsonNumberHandling Numbers)
{
    public Type PlainType => Nullable.GetUnderlyingType(Type) ?? Type;

    /// <summary>The serializer does not know the annotations of items, so an item of a class can be null.</summary>
    public bool IsNullable => Property?.IsGetNullable ?? (Type != PlainType || !Type.IsValueType);

    public bool HasConverter =>
        Property?.CustomConverter is { } converter && !(PlainType.IsEnum && JsonPlace.IsBuiltIn(converter));

    /// <summary>Writes and reads a value as this place does, without the object around it.</summary>
    public JsonTypeInfo ContractIn(StateJson json)
    {
        if (Property?.CustomConverter is null && Numbers == json.Options.NumberHandling)
        {
            return json.ContractOf(Type);
        }
        JsonSerializerOptions options = new(json.Options) { NumberHandling = Numbers };
        if (Property?.CustomConverter is { } converter)
        {
            options.Converters.Insert(0, converter);
        }
        return options.GetTypeInfo(Type);
    }

    /// <summary>The texts that the members of its enum have in JSON; null if they are numbers there.</summary>
    public string[]? TextsOfEnum(StateJson json)
    {
        var contract = ContractIn(json);
        var written = Enum.GetValuesAsUnderlyingType(PlainType).Cast<object>()
            .Select(number => JsonSerializer.SerializeToElement(Enum.ToObject(PlainType, number), contract)).ToList();
        return written is [{ ValueKind: JsonValueKind.String }, ..]
            ? [.. written.Select(static each => each.ToString()).Distinct()]
            : null;
    }
}
