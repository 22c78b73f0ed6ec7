using System.Reflection;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Synod.Contracts.Typed;

/// <summary>An indexed property of a state without the contract.</summary>
internal sealed class InferredIndexedProperty : IndexedProperty
{
    private readonly RowFormat _format;
    private readonly JsonPropertyInfo _property;

    /// <summary>That of the property, and then that of the value in a typed id.</summary>
    private readonly ValueShape[] _shapes;

    /// <summary>False if an initializer could calculate the value of an absent property from other ones.</summary>
    private readonly bool _hasFixedDefault;

    /// <exception cref="StateFormatException">The property cannot be indexed.</exception>
    public InferredIndexedProperty(RowFormat format, string name, StateJson json)
        : base(format, name, json)
    {
        var contract = json.ContractOf(format.Type);
        _format = format;
        _property = PropertyOf(contract, name, format);
        Type = PlainTypeOf(_property);
        var model = PropertyModel.Of(_property, contract);
        var isQuoted = model.OwnNumbers?.HasFlag(JsonNumberHandling.WriteAsString) == true;
        RequireSingleValue(_property, isUsable: model.Role == PropertyRole.Stored && !isQuoted);
        _shapes = ShapesAt($"$.{_property.Name}", TableShape.Of(format, json));
        (var absent, _hasFixedDefault) = DefaultIn(contract);
        Column = new(
            NamesOf(format), IsTime,
            absent is null ? IndexValue.Null : IndexValue.Of(json.Write(absent, Type), IsTime));
    }

    public override Type Type { get; }

    public override IndexColumn Column { get; }

    public override bool IsUnchangedSince(int version) =>
        _format.Upgrades.Skip(version).All(static upgrade => !RowUpgrade.ShapeOf(upgrade).IsFunction);

    public override bool MayDifferIn(TableShape other)
    {
        var path = PathIn(other);
        return other.Find(path) is not null
            ? HasOtherTypeIn(other)
            : !_hasFixedDefault || other.Values.Any(each => each.Path.Equals(path, StringComparison.OrdinalIgnoreCase));
    }

    public override bool HasOtherTypeIn(TableShape other) => ShapesAt(PathIn(other), other) is [_, ..] stored
        && (stored.Length != _shapes.Length || !stored.Zip(_shapes).All(static pair => Agree(pair.First, pair.Second)));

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
        foreach (var upgrade in format.Upgrades.Select(RowUpgrade.ShapeOf).Reverse())
        {
            // The name of a renamed or removed property can be used again. Older rows then lack the new property.
            var isReused = names[0] == upgrade.From || (upgrade.Removed is not null && upgrade.Covers($"$.{names[0]}"));
            names.Insert(0, names[0] == upgrade.To ? upgrade.From! : isReused ? "" : names[0]);
        }
        return WithoutRepeatedEnd(names);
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
