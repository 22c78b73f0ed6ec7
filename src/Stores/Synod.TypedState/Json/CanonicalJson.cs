using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Synod.Primitives.Json;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Json;

/// <summary>
/// Gives equal values the same JSON: 10.5 and 10.50, one moment in two time zones, and dictionaries and sets in any
/// order. Digests of the result are stored, so its rules must not change.
/// </summary>
internal static class CanonicalJson
{
    /// <param name="json">A value.</param>
    /// <param name="contract">That of its type.</param>
    public static byte[] Of(byte[] json, JsonTypeInfo contract)
    {
        var reader = RowText.ReaderOf(json);
        var into = new StringBuilder(json.Length);
        Add(ref reader, ContractOf(contract.Type, contract), into);
        return Encoding.UTF8.GetBytes(into.ToString());
    }

    /// <summary>Null if a converter of the application decides what the JSON means.</summary>
    private static JsonTypeInfo? ContractOf(Type? type, JsonTypeInfo? outer)
    {
        if (type is null || outer is null || !outer.Options.TryGetTypeInfo(type, out var contract)
            || !JsonPlace.IsBuiltIn(contract.Converter))
        {
            return null;
        }
        return Nullable.GetUnderlyingType(type) is { } plain ? ContractOf(plain, outer) : contract;
    }

    private static void Add(ref Utf8JsonReader reader, JsonTypeInfo? contract, StringBuilder into)
    {
        if (reader.TokenType == JsonTokenType.StartObject && contract is { Kind: JsonTypeInfoKind.Object })
        {
            AddProperties(ref reader, contract, into);
        }
        else if (reader.TokenType == JsonTokenType.StartObject)
        {
            AddItems(ref reader, contract is { Kind: JsonTypeInfoKind.Dictionary } ? contract : null, into);
        }
        else if (reader.TokenType == JsonTokenType.StartArray)
        {
            AddItems(ref reader, contract, into);
        }
        else
        {
            AddScalar(ref reader, contract?.Type, into);
        }
    }

    private static void AddProperties(ref Utf8JsonReader reader, JsonTypeInfo declared, StringBuilder into)
    {
        var contract = declared;
        into.Append('{');
        for (var isFirst = true; reader.Read() && reader.TokenType != JsonTokenType.EndObject; isFirst = false)
        {
            var name = reader.GetString();
            AddScalar(ref reader, null, isFirst ? into : into.Append(','));
            reader.Read();
            if (declared.PolymorphismOptions is { } subtypes && name == subtypes.TypeDiscriminatorPropertyName)
            {
                var subtype = reader.TokenType == JsonTokenType.String ? reader.GetString()! : RawOf(ref reader);
                contract = ContractOf(SubtypeNamed(subtype, subtypes), declared) ?? declared;
            }
            Add(ref reader, ContractOf(TypeOfProperty(name, contract), contract), into.Append(':'));
        }
        into.Append('}');
    }

    private static Type? SubtypeNamed(string name, JsonPolymorphismOptions subtypes) => subtypes.DerivedTypes
        .FirstOrDefault(each => Convert.ToString(each.TypeDiscriminator, CultureInfo.InvariantCulture) == name)
        .DerivedType;

    private static Type? TypeOfProperty(string? name, JsonTypeInfo owner) =>
        owner.Properties.FirstOrDefault(each => each.Name == name) is { CustomConverter: null } property
            ? property.PropertyType
            : null;

    private static void AddItems(ref Utf8JsonReader reader, JsonTypeInfo? contract, StringBuilder into)
    {
        var isList = reader.TokenType == JsonTokenType.StartArray;
        var ofKeys = ContractOf(contract?.KeyType, contract);
        var ofItems = ContractOf(contract?.ElementType, contract);
        List<string> items = [];
        var item = new StringBuilder();
        while (reader.Read() && reader.TokenType is not (JsonTokenType.EndArray or JsonTokenType.EndObject))
        {
            if (!isList)
            {
                AddScalar(ref reader, ofKeys?.Type, item);
                item.Append(':');
                reader.Read();
            }
            Add(ref reader, ofItems, item);
            items.Add(item.ToString());
            item.Clear();
        }
        // OrderOf takes an array of sets for a set.
        if (!isList || (contract is { Type.IsArray: false }
            && TypeShapes.OrderOf(contract.Type) is TypeShapes.Set or TypeShapes.SortedSet))
        {
            items.Sort(StringComparer.Ordinal);
        }
        into.Append(isList ? '[' : '{').AppendJoin(',', items).Append(isList ? ']' : '}');
    }

    private static void AddScalar(ref Utf8JsonReader reader, Type? type, StringBuilder into)
    {
        var text = RawOf(ref reader);
        if (reader.TokenType is not (JsonTokenType.String or JsonTokenType.PropertyName))
        {
            into.Append(reader.TokenType == JsonTokenType.Number ? NumberOf(text) : text);
            return;
        }
        if (type == typeof(decimal) || type == typeof(double) || type == typeof(float) || type == typeof(Half))
        {
            text = NumberOf(text);
        }
        else if (type == typeof(DateTimeOffset)
            && DateTimeOffset.TryParse(reader.GetString(), CultureInfo.InvariantCulture, out var time))
        {
            text = time.UtcDateTime.ToString("O", CultureInfo.InvariantCulture);
        }
        into.Append('"').Append(text).Append('"');
    }

    private static string RawOf(ref Utf8JsonReader reader) => Encoding.UTF8.GetString(reader.ValueSpan);

    /// <summary>The writers of .NET use an exponent only for floating-point numbers, each in one spelling.</summary>
    private static string NumberOf(string text)
    {
        var hasFraction = text.Contains('.', StringComparison.Ordinal) && !text.AsSpan().ContainsAny('e', 'E');
        var shortest = hasFraction ? text.TrimEnd('0').TrimEnd('.') : text;
        return shortest == "-0" ? "0" : shortest;
    }
}
