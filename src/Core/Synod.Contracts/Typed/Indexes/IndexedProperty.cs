using System.Globalization;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Synod.Contracts.Typed;

/// <summary>Connects a property of the application's type with its <see cref="IndexColumn"/>.</summary>
internal abstract class IndexedProperty(RowFormat format, string name, StateJson json)
{
    private readonly string _title = $"{format.Type.Name}.{name}";

    public abstract Type Type { get; }

    public abstract IndexColumn Column { get; }

    /// <summary>Whether a command can give it another value without an assignment to the table.</summary>
    public virtual bool CanChangeInPlace => true;

    /// <summary>Gets its value in a row, or a new object each time if only the JSON can show a change.</summary>
    public virtual Func<object, object?> Getter => static _ => new();

    protected bool IsTime => Type == typeof(DateTime) || Type == typeof(DateTimeOffset);

    /// <exception cref="StateFormatException">The property cannot be indexed.</exception>
    public static IndexedProperty Of(RowFormat format, string name, StateJson json) => json.HasContract
        ? new ContractIndexedProperty(format, name, json)
        : new InferredIndexedProperty(format, name, json);

    /// <summary>Whether the upgrades after a format are certain to keep its value.</summary>
    public abstract bool IsUnchangedSince(int version);

    /// <summary>Whether a version with this shape can store a value that the own type reads as another one.</summary>
    public virtual bool MayDifferIn(TableShape other) => false;

    public virtual bool HasOtherTypeIn(TableShape other) => false;

    /// <summary>The <see cref="IndexValue"/> that a query asks for.</summary>
    /// <exception cref="ArgumentException">The value has another type, or its JSON has another order.</exception>
    public string ValueOf(object? value, bool isBound)
    {
        if (value is null)
        {
            return IndexValue.Null;
        }
        if (value.GetType() != Type && IsNumber(Type) && value is int or long or short or byte or uint or ulong)
        {
            value = Convert.ChangeType(value, Type, CultureInfo.InvariantCulture);
        }
        if (value.GetType() != Type)
        {
            throw new ArgumentException($"{_title} is a {Type.Name}, not a {value.GetType().Name}.", nameof(value));
        }
        if (isBound && json.ContractOf(Type).Kind != JsonTypeInfoKind.None)
        {
            throw new ArgumentException($"{_title} is a typed id, so it has no ranges. Use Find.", nameof(value));
        }
        var text = IndexValue.Of(json.Write(value, Type), Column.IsTime);
        return isBound && text[0] == IndexValue.TextKind && (Type.IsEnum || IsNumber(Type) || value is TimeSpan)
            ? throw new ArgumentException($"{_title} is stored as text, so it has no ranges.", nameof(value))
            : text;
    }

    public static bool IsNumber(Type type) =>
        !type.IsEnum && Type.GetTypeCode(type) is >= TypeCode.SByte and <= TypeCode.Decimal;

    protected static Type PlainTypeOf(JsonPropertyInfo property) =>
        Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType;

    protected static string[] WithoutRepeatedEnd(List<string> names)
    {
        while (names is [.., var before, var last] && before == last)
        {
            names.RemoveAt(names.Count - 1); // Otherwise each upgrade would define a new index.
        }
        return [.. names];
    }

    protected JsonPropertyInfo PropertyOf(JsonTypeInfo owner, string sourceName, RowFormat table) =>
        owner.Properties.FirstOrDefault(each => PlainData.SourceNameOf(each) == sourceName)
        ?? throw new StateFormatException($"An index of {table.Name} names {_title}, which is not stored.");

    protected void RequireSingleValue(JsonPropertyInfo property, bool isUsable)
    {
        if (!isUsable || property.CustomConverter is not null || !IsSingleValue(json.ContractOf(Type))
            || (IsTime && (IsConverted(Type) || IsConverted(property.PropertyType))))
        {
            throw new StateFormatException(
                $"{_title} cannot be indexed. An index needs a single value, such as a text, a number, a time, or an "
                + "id with one property in plain JSON. Its property must not be calculated, or have a converter or a "
                + "format of its own.");
        }

        bool IsConverted(Type type) => !JsonPlace.IsBuiltIn(json.ContractOf(type).Converter);
    }

    /// <summary>The replicas index a typed id by its JSON, so equal ids must always have the same bytes.</summary>
    private static bool IsSingleValue(JsonTypeInfo contract) => contract.Kind == JsonTypeInfoKind.None
        || (TypedId.InnerOf(contract) is not null && contract.Options is { WriteIndented: false, Encoder: null }
            && contract.Options.ReferenceHandler != ReferenceHandler.Preserve);
}
