using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Json;

/// <summary>Makes the serializer return each value of .NET as it was, or refuse it.</summary>
internal static class ExactValues
{
    public static void AddTo(JsonSerializerOptions options)
    {
        options.NumberHandling = Readable(options.NumberHandling);
        options.Converters.Add(new Character());
        options.Converters.Add(new Address());
    }

    public static void Adjust(JsonTypeInfo contract)
    {
        if (contract.NumberHandling is { } numbers)
        {
            contract.NumberHandling = Readable(numbers);
        }
        foreach (var property in contract.Properties.Where(static each => each.NumberHandling is not null))
        {
            property.NumberHandling = Readable(property.NumberHandling!.Value);
        }
        StoredComparers.RefuseOtherOrder(contract);
    }

    /// <summary>
    /// Whether each value that the serializer writes is certain to return, apart from its parts. A local time can be
    /// out of range, a set can merge items, and the constructor of a collection can add some.
    /// </summary>
    public static bool IsExact(JsonTypeInfo contract) => contract.Kind switch
    {
        JsonTypeInfoKind.Object => true,
        JsonTypeInfoKind.None => IsExactScalar(contract.Type),
        _ => StateJson.IsOfRuntime(contract.Type) && TypeShapes.OrderOf(contract.Type) is null
            && !StoredComparers.IsSorted(contract.Type)
            && (contract.KeyType is null || IsExactScalar(contract.KeyType)),
    };

    private static bool IsExactScalar(Type type) => type.IsPrimitive || type.IsEnum || type.FullName
        is "System.String" or "System.Decimal" or "System.Guid" or "System.DateTimeOffset" or "System.DateOnly"
        or "System.TimeOnly" or "System.TimeSpan" or "System.Byte[]";

    /// <summary>The serializer would write a number in quotes, and then refuse to read it.</summary>
    private static JsonNumberHandling Readable(JsonNumberHandling numbers) =>
        numbers.HasFlag(JsonNumberHandling.WriteAsString)
            ? numbers | JsonNumberHandling.AllowReadingFromString
            : numbers;

    /// <summary>The usual converters write U+FFFD for half a surrogate pair, so different keys become equal.</summary>
    private static string Checked(string text)
    {
        for (var rest = text.AsSpan(); rest.IndexOfAnyInRange('\uD800', '\uDFFF') is >= 0 and var at;)
        {
            rest = char.IsSurrogatePair(rest[at], at + 1 < rest.Length ? rest[at + 1] : default)
                ? rest[(at + 2)..]
                : throw new JsonException("A text has half a surrogate pair.");
        }
        return text;
    }

    public sealed class Text() : Checking<string>(JsonMetadataServices.StringConverter)
    {
        protected override string Require(string value) => Checked(value);
    }

    /// <summary>Checks each value before the usual converter writes it.</summary>
    public abstract class Checking<T>(JsonConverter<T?> usual) : JsonConverter<T>
    {
        public override T? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            usual.Read(ref reader, typeToConvert, options);

        public override T ReadAsPropertyName(
            ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            usual.ReadAsPropertyName(ref reader, typeToConvert, options)!;

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            usual.Write(writer, Require(value), options);

        public override void WriteAsPropertyName(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            usual.WriteAsPropertyName(writer, Require(value)!, options);

        /// <exception cref="JsonException">The value would return as another one.</exception>
        protected abstract T Require(T value);
    }

    private sealed class Character() : Checking<char>(JsonMetadataServices.CharConverter)
    {
        protected override char Require(char value) =>
            char.IsSurrogate(value) ? throw new JsonException("A char is half a surrogate pair.") : value;
    }

    private sealed class Address() : Checking<Uri>(JsonMetadataServices.UriConverter)
    {
        protected override Uri Require(Uri value) =>
            Uri.TryCreate(Checked(value.OriginalString), UriKind.RelativeOrAbsolute, out var read) && read == value
                ? value
                : throw new JsonException("A Uri would be read as another one. Create it from its AbsoluteUri.");
    }
}
