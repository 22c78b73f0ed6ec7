using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Synod.Contracts.Typed;
using Synod.Primitives.Json;
using Synod.TypedState.Contract;
using Synod.TypedState.Json;
using Synod.TypedState.Tables;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Indexes;

/// <summary>Connects a property of the rows, also an inner one, with its <see cref="IndexColumn"/>.</summary>
internal sealed class IndexedProperty
{
    /// <summary>A value with deeper fields counts as one that can change.</summary>
    private const int DepthMax = 4;

    private readonly StateJson _json;
    private readonly string _title;

    /// <summary>The oldest format after which no function has touched the property.</summary>
    private readonly int _unchangedSince;

    /// <exception cref="StateFormatException">The property cannot be indexed.</exception>
    public IndexedProperty(RowFormat format, string name, StateJson json)
    {
        _json = json;
        _title = $"{format.Type.Name}.{name}";
        var path = RowPath.Root;
        var owner = json.ContractOf(format.Type);
        JsonPropertyInfo? property = null;
        List<JsonPropertyInfo> steps = [];
        foreach (var step in name.Split('.'))
        {
            owner = property is null ? owner : json.ContractOf(PlainTypeOf(property));
            property = PropertyOf(owner, step, format);
            path += $".{property.Name}";
            steps.Add(property);
        }
        Type = PlainTypeOf(property!);
        var shape = Array.Find(json.PlainTypeOf(format.Type).Values, value => value.Path == path);
        var isQuoted = (property!.NumberHandling ?? owner.NumberHandling)?.HasFlag(JsonNumberHandling.WriteAsString);
        RequireSingleValue(property, isUsable: shape is { IsOpen: false } && isQuoted != true);
        Path = path;
        var isImmutable = IsImmutable(Type, depth: 0);
        Getter = isImmutable ? steps.Select(static step => step.Get!).Aggregate(Chained) : static _ => new();
        CanChangeInPlace = !isImmutable || !steps.TrueForAll(IsInitOnly);
        var names = NamesOf(format, out _unchangedSince);
        var absent = IndexValue.Of(Encoding.UTF8.GetBytes(shape!.Default ?? "null"), IsTime);
        Column = new(names, IsTime, absent, IsInner: name.Contains('.', StringComparison.Ordinal));
    }

    public string Path { get; }

    public Type Type { get; }

    public IndexColumn Column { get; }

    /// <summary>Whether a command can give it another value without an assignment to the table.</summary>
    public bool CanChangeInPlace { get; }

    /// <summary>Gets its value in a row, or a new object each time if only the JSON can show a change.</summary>
    public Func<object, object?> Getter { get; }

    private bool IsTime => Type == typeof(DateTime) || Type == typeof(DateTimeOffset);

    /// <summary>Whether the upgrades after a format are certain to keep its value.</summary>
    public bool IsUnchangedSince(int version) => version >= _unchangedSince;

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
        if (isBound && _json.ContractOf(Type).Kind != JsonTypeInfoKind.None)
        {
            throw new ArgumentException($"{_title} is a typed id, so it has no ranges. Use Find.", nameof(value));
        }
        var text = IndexValue.Of(_json.Write(value, Type), Column.IsTime);
        return isBound && text[0] == IndexValue.TextKind && (Type.IsEnum || IsNumber(Type) || value is TimeSpan)
            ? throw new ArgumentException($"{_title} is stored as text, so it has no ranges.", nameof(value))
            : text;
    }

    public static bool IsNumber(Type type) =>
        !type.IsEnum && Type.GetTypeCode(type) is >= TypeCode.SByte and <= TypeCode.Decimal;

    private static Type PlainTypeOf(JsonPropertyInfo property) =>
        Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType;

    private static string[] WithoutRepeatedEnd(List<string> names)
    {
        while (names is [.., var before, var last] && before == last)
        {
            names.RemoveAt(names.Count - 1); // Otherwise each upgrade would define a new index.
        }
        return [.. names];
    }

    /// <summary>The replicas index a typed id by its JSON, so equal ids must always have the same bytes.</summary>
    private static bool IsSingleValue(JsonTypeInfo contract) => contract.Kind == JsonTypeInfoKind.None
        || (TypedId.InnerOf(contract) is not null && contract.Options is { WriteIndented: false, Encoder: null }
            && contract.Options.ReferenceHandler != ReferenceHandler.Preserve);

    private static Func<object, object?> Chained(Func<object, object?> outer, Func<object, object?> inner) =>
        row => outer(row) is { } owner ? inner(owner) : null;

    private static bool IsInitOnly(JsonPropertyInfo property) =>
        property.AttributeProvider is PropertyInfo { SetMethod: { } setter }
        && setter.ReturnParameter.GetRequiredCustomModifiers()
            .Any(static modifier => modifier.Name == nameof(IsExternalInit));

    /// <summary>A getter returns a copy of a struct, so its fields need not be read-only.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = StateJson.TrimmedMembers)]
    private static bool IsImmutable(Type type, int depth) =>
        type.IsPrimitive || type.IsEnum || type == typeof(string) || type == typeof(Uri)
        || (depth < DepthMax && (type.IsValueType || type.BaseType == typeof(object))
            && Array.TrueForAll(
                type.GetFields(StateJson.DeclaredFields),
                field => (type.IsValueType || field.IsInitOnly) && IsImmutable(field.FieldType, depth + 1)));

    private string[] NamesOf(RowFormat format, out int unchangedSince)
    {
        unchangedSince = 0;
        var path = Path;
        List<string> names = [RowPath.Shown(path)];
        for (var version = format.Upgrades.Length; version > 0; version--)
        {
            var upgrade = RowUpgrade.ShapeOf(format.Upgrades[version - 1]);
            if (path is not null && upgrade.MayChangeValueAt(path))
            {
                unchangedSince = Math.Max(unchangedSince, version);
            }
            // Older rows lack a property that has taken the name of a renamed or removed one.
            path = path is null || upgrade.Vacates(path) ? null : upgrade.PathBefore(path);
            names.Insert(0, path is null ? "" : RowPath.Shown(path));
        }
        return WithoutRepeatedEnd(names);
    }

    private JsonPropertyInfo PropertyOf(JsonTypeInfo owner, string sourceName, RowFormat table) =>
        owner.Properties.FirstOrDefault(each => PlainData.SourceNameOf(each) == sourceName)
        ?? throw new StateFormatException($"An index of {table.Name} names {_title}, which is not stored.");

    private void RequireSingleValue(JsonPropertyInfo property, bool isUsable)
    {
        if (!isUsable || property.CustomConverter is not null || !IsSingleValue(_json.ContractOf(Type))
            || (IsTime && (IsConverted(Type) || IsConverted(property.PropertyType))))
        {
            throw new StateFormatException(
                $"{_title} cannot be indexed. An index needs a single value, such as a text, a number, a time, or an "
                + "id with one property in plain JSON. Its property must not be calculated, or have a converter or a "
                + "format of its own.");
        }

        bool IsConverted(Type type) => !JsonPlace.IsBuiltIn(_json.ContractOf(type).Converter);
    }
}
