using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Synod.Objects.Client.Records;
using Synod.Objects.Client.Sessions;

namespace Synod.Objects.Client.Collections;

/// <summary>
/// A value in a collection. Objects of classes have records of their own. Texts, numbers and other structs are stored
/// in the collection.
/// </summary>
[StoredValue]
internal readonly record struct StoredValue<T>
{
    private static readonly bool IsReference = !typeof(T).IsValueType && typeof(T) != typeof(string);

    private readonly T? _value;
    private readonly Tracked? _target;

    public StoredValue(T value)
    {
        _value = IsReference ? default : value;
        _target = IsReference && value is not null ? Tracked.Of(value, typeof(T)) : null;
    }

    private StoredValue(Tracked target) => _target = target;

    /// <summary>Returns the value, and loads it if necessary.</summary>
    public async Task<T> LoadAsync(CancellationToken cancellationToken) =>
        _target is null ? _value! : (T)await _target.LoadAsync(typeof(T), cancellationToken).ConfigureAwait(false);

    /// <summary>Writes a reference or the value itself.</summary>
    internal sealed class Converter : JsonConverter<StoredValue<T>>
    {
        /// <inheritdoc/>
        public override StoredValue<T> Read(
            ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            if (IsReference && reader.TokenType == JsonTokenType.Number)
            {
                return new(ReferenceList.Current[reader.GetInt32()]);
            }
            var again = reader;
            var value = JsonSerializer.Deserialize<T>(ref reader, options)!;
            if (ReferenceList.Current.ChecksTypes)
            {
                ObjectJson.CheckHolds(typeof(T), JsonNode.Parse(ref again));
            }
            return new(value);
        }

        /// <inheritdoc/>
        public override void Write(Utf8JsonWriter writer, StoredValue<T> value, JsonSerializerOptions options)
        {
            if (value._target is { } target)
            {
                writer.WriteNumberValue(ReferenceList.Current.Add(target));
            }
            else
            {
                JsonSerializer.Serialize(writer, value._value, options);
            }
        }
    }
}

/// <summary>Chooses the converter of a <see cref="StoredValue{T}"/>.</summary>
[AttributeUsage(AttributeTargets.Struct)]
internal sealed class StoredValueAttribute : JsonConverterAttribute
{
    /// <inheritdoc/>
    public override JsonConverter CreateConverter(Type typeToConvert) => (JsonConverter)Activator.CreateInstance(
        typeof(StoredValue<>.Converter).MakeGenericType(typeToConvert.GetGenericArguments()))!;
}
