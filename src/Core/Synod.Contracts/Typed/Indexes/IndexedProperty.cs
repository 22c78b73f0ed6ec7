using System.Globalization;
using System.Reflection;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Synod.Contracts.Typed;

/// <summary>Connects a property of the application's type with its <see cref="IndexColumn"/>.</summary>
internal sealed class IndexedProperty
{
    private readonly StateJson _json;
    private readonly JsonPropertyInfo _property;

    /// <summary>That of the property, and then that of the value in a typed id.</summary>
    private readonly ValueShape[] _shapes;
    private readonly string _title;

    /// <summary>False if an initializer could calculate the value of an absent property from other ones.</summary>
    private readonly bool _hasFixedDefault;

    /// <exception cref="StateFormatException">The property cannot be indexed.</exception>
    public IndexedProperty(RowFormat format, string name, StateJson json)
    {
        var contract = json.ContractOf(format.Type);
        (_json, _title) = (json, $"{format.Type.Name}.{name}");
        _property = contract.Properties.FirstOrDefault(
            each => ((each.AttributeProvider as MemberInfo)?.Name ?? each.Name) == name)
            ?? throw new StateFormatException($"An index of {format.Name} names {_title}, which is not stored.");
        Type = Nullable.GetUnderlyingType(_property.PropertyType) ?? _property.PropertyType;
        var isTime = Type == typeof(DateTime) || Type == typeof(DateTimeOffset);
        var model = PropertyModel.Of(_property, contract);
        if (model.Role != PropertyRole.Stored || _property.CustomConverter is not null
            || (isTime && (IsConverted(Type) || IsConverted(_property.PropertyType)))
            || !IsSingleValue(json.ContractOf(Type))
            || model.OwnNumbers?.HasFlag(JsonNumberHandling.WriteAsString) == true)
        {
            throw new StateFormatException(
                $"{_title} cannot be indexed. An index needs a single value, such as a text, a number, a time, or an "
                + "id with one property in plain JSON. Its property must not be calculated, or have a converter or a "
                + "format of its own.");
        }
        _shapes = ShapesAt($"$.{_property.Name}", TableShape.Of(format, json));
        (var absent, _hasFixedDefault) = DefaultIn(contract);
        Column = new(
            NamesOf(format), isTime,
            absent is null ? IndexValue.Null : IndexValue.Of(json.Write(absent, Type), isTime));

        bool IsConverted(Type type) => !JsonPlace.IsBuiltIn(json.ContractOf(type).Converter);
    }

    public Type Type { get; }

    public IndexColumn Column { get; }

    /// <summary>Whether a version with this shape can store a value that the own type reads as another one.</summary>
    public bool MayDifferIn(TableShape other)
    {
        var path = PathIn(other);
        return other.Find(path) is not null
            ? HasOtherTypeIn(other)
            : !_hasFixedDefault || other.Values.Any(each => each.Path.Equals(path, StringComparison.OrdinalIgnoreCase));
    }

    public bool HasOtherTypeIn(TableShape other) => ShapesAt(PathIn(other), other) is [_, ..] stored
        && (stored.Length != _shapes.Length || !stored.Zip(_shapes).All(static pair => Agree(pair.First, pair.Second)));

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
        if (isBound && _shapes.Length > 1)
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

    /// <summary>The replicas index a typed id by its JSON, so equal ids must always have the same bytes.</summary>
    private static bool IsSingleValue(JsonTypeInfo contract) => contract.Kind == JsonTypeInfoKind.None
        || (TypedId.InnerOf(contract) is not null && contract.Options is { WriteIndented: false, Encoder: null }
            && contract.Options.ReferenceHandler != ReferenceHandler.Preserve);

    /// <summary>The shapes at and below a path, with paths that begin there.</summary>
    private static ValueShape[] ShapesAt(string path, TableShape table) =>
    [
        .. from value in table.Values
           where value.Path == path || value.Path.StartsWith(path + ".", StringComparison.Ordinal)
           select value with { Path = value.Path[path.Length..] },
    ];

    /// <summary>A new member of an enum changes the text of no other one.</summary>
    private static bool Agree(ValueShape stored, ValueShape own) =>
        stored.Path == own.Path && stored.Type.TrimEnd('?') == own.Type.TrimEnd('?')
        && (own.Path.Length == 0 || (stored.IsOmitted == own.IsOmitted && stored.Detail == own.Detail))
        && (!stored.Type.StartsWith(ValueShape.TextEnum, StringComparison.Ordinal)
            || !stored.Members!.Except(own.Members!).Any() || !own.Members!.Except(stored.Members!).Any());

    private string PathIn(TableShape other) => $"$.{Column.NameIn((uint)other.Upgrades.Length)}";

    private string[] NamesOf(RowFormat format)
    {
        List<string> names = [_property.Name];
        foreach (var (_, from, to) in format.Upgrades.Select(RowUpgrade.ShapeOf).Reverse())
        {
            // The old name of a renamed property can be used again. Older rows then lack the new property.
            names.Insert(0, names[0] == to ? from! : names[0] == from ? "" : names[0]);
        }
        while (names is [.., var before, var last] && before == last)
        {
            names.RemoveAt(names.Count - 1); // Otherwise each upgrade would define a new index.
        }
        return [.. names];
    }

    /// <summary>What the type reads if a row lacks the property.</summary>
    private (object? Value, bool IsFixed) DefaultIn(JsonTypeInfo contract)
    {
        var zero = AbsentValue.ZeroOf(_property.PropertyType);
        if (PropertyModel.Of(_property, contract).MayBeOmitted)
        {
            return (zero, true);
        }
        if (_property.AssociatedParameter is { IsMemberInitializer: false } parameter)
        {
            return (parameter.HasDefaultValue ? parameter.DefaultValue ?? zero : null, true);
        }
        if (contract.ConstructorAttributeProvider is not ConstructorInfo { DeclaringType.IsAbstract: false } create)
        {
            return (zero, false);
        }
        try
        {
            var arguments = new object?[create.GetParameters().Length];
            var value = _property.Get!(create.Invoke(arguments));
            // An initializer that reads a clock would define another index at each start.
            return Equals(value, _property.Get(create.Invoke(arguments))) && value is not (DateTime or DateTimeOffset)
                ? (value, arguments is [])
                : (zero, false);
        }
        catch (TargetInvocationException)
        {
            return (zero, false); // The constructor needs real arguments. So each row is checked.
        }
    }
}
