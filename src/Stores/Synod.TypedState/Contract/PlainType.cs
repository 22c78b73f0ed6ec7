using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Synod.Contracts.Typed;
using Synod.Paxos;
using Synod.Primitives.Json;
using Synod.TypedState.Json;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Contract;

/// <summary>Describes a type of a <see cref="ContractState"/> by its declarations.</summary>
internal sealed class PlainType
{
    private readonly StateJson _json;
    private readonly List<ValueShape> _values = [];

    /// <summary>The types around the present place, with their paths.</summary>
    private readonly List<(Type Type, string Path)> _outer = [];

    public PlainType(Type type, StateJson json)
    {
        _json = json;
        Add(new(RowPath.Root, type, null, json.Options.NumberHandling));
        Values = [.. _values];
        Layout = new Layout(Values);
        Checksum = Crc32C.Of(ShapeJson.RowOf(Values).Json);
    }

    /// <summary>Its stored places. A part that is no plain data is one place, like a part with a converter.</summary>
    public ValueShape[] Values { get; }

    public Layout Layout { get; }

    public uint Checksum { get; }

    /// <summary>Whether a value could be lost on its way through JSON, so that each write must read it back.</summary>
    public bool NeedsReadBack { get; private set; }

    /// <summary>Whether it has texts in the order of a culture, which can differ between two instances.</summary>
    public bool HasSortedTexts { get; private set; }

    public List<Type> Enums { get; } = [];

    /// <summary>Why it cannot be the type of a row.</summary>
    public List<string> Problems { get; } = [];

    private void Add(TypePlace place)
    {
        if (_values.Count >= TypeShapes.PathsMax)
        {
            Problems.Add($"It has over {TypeShapes.PathsMax} nested properties. Move parts into tables of their own.");
            return;
        }
        var contract = _json.DeclarationOf(place.PlainType);
        var isOpaque = place.HasConverter || !JsonPlace.IsBuiltIn(contract?.Converter);
        if (!isOpaque && ProblemOf(place.PlainType, contract) is { } problem)
        {
            Problems.Add(problem);
            isOpaque = true;
        }
        NeedsReadBack |= isOpaque || !ExactValues.IsExact(contract!);
        HasSortedTexts |= !isOpaque && StoredComparers.SortsTexts(contract!);
        var shape = isOpaque ? new(place.Path, ValueShape.Converted) : Describe(place, contract!);
        var index = _values.Count;
        _values.Add(shape with
        {
            Type = place.Type == place.PlainType ? shape.Type : shape.Type + "?",
            Role = PropertyRole.Stored,
            IsNeverNull = !place.IsNullable,
            Source = SourceOf(place, shape),
        });
        if (!isOpaque && shape.SameAs is null)
        {
            AddParts(place, contract!);
        }
        AddDefault(place, index);
    }

    private (Type, string?)? SourceOf(TypePlace place, ValueShape shape) => place switch
    {
        { Property: { } property } => (_outer[^1].Type, property.Name),
        { Path: RowPath.Root } when shape.Kind == ValueShape.Object => (place.PlainType, null),
        _ when _values is [.., { Source: var (owner, collection) }] => (owner, collection + RowPath.Items),
        _ => null,
    };

    private string? ProblemOf(Type type, JsonTypeInfo? contract) => contract switch
    {
        null => _json.AdviceForUnlisted(type),
        _ when type == typeof(object) => "A value of the type object cannot be stored. Name its type.",
        { Kind: JsonTypeInfoKind.Object } => PlainData.ProblemOf(contract) ?? ProblemOfSubtypes(contract),
        { ElementType: { } item } => TypeShapes.OrderOf(type) switch
        {
            "stack" => "A stack would be read in reverse. Use a List.",
            not null when item.IsAssignableTo(typeof(OpenRecord)) =>
                $"A set would merge two {item.Name} that differ only in a newer property. Use a List.",
            _ => ProblemOfCollection(contract),
        },
        _ => null,
    };

    private static string? ProblemOfCollection(JsonTypeInfo contract)
    {
        try
        {
            StateJson.RefuseUnstoredFields(contract);
            JsonSerializer.Deserialize(contract.KeyType is null ? "[]" : "{}", contract);
            return null;
        }
        catch (Exception e) when (e is NotSupportedException or StateFormatException)
        {
            return $"{StateJson.SourceNameOf(contract.Type)} cannot be read from JSON. Use a List or a Dictionary.";
        }
    }

    private string? ProblemOfSubtypes(JsonTypeInfo contract) => (
        from derived in contract.PolymorphismOptions?.DerivedTypes ?? []
        where derived.DerivedType != contract.Type
        let name = Convert.ToString(derived.TypeDiscriminator, CultureInfo.InvariantCulture)
        select string.IsNullOrEmpty(name) || name.AsSpan().ContainsAny('(', ')')
            ? $"Each [JsonDerivedType] of {contract.Type.Name} needs a discriminator without parentheses."
            : PlainData.ProblemOf(_json.DeclarationOf(derived.DerivedType)!)).OfType<string>().FirstOrDefault();

    private ValueShape Describe(TypePlace place, JsonTypeInfo contract)
    {
        var depth = _outer.FindIndex(outer => outer.Type == contract.Type);
        var shape = new ValueShape(place.Path, TypeShapes.KindOf(contract))
        {
            Detail = depth < 0 ? TypeShapes.DetailOf(contract, place.Numbers) : TypeShapes.DetailOfRecursion(depth),
            SameAs = depth < 0 ? null : _outer[depth].Path,
            IsOpen = contract.Type.IsAssignableTo(typeof(OpenRecord)),
            IsAbstract = contract is { Kind: JsonTypeInfoKind.Object, Type.IsAbstract: true },
        };
        if (contract.KeyType is { IsEnum: true } key)
        {
            var keys = new TypePlace(place.Path, key, null, default).TextsOfEnum(_json);
            return shape with { Texts = keys ?? Enum.GetNames(key), IsFlags = EnumMembers.Of(key).IsFlags };
        }
        if (!contract.Type.IsEnum)
        {
            return shape;
        }
        Enums.Add(contract.Type);
        var texts = place.TextsOfEnum(_json);
        return shape with
        {
            Type = texts is null ? ValueShape.NumberEnum : ValueShape.TextEnum,
            Members = TypeShapes.MembersOf(contract.Type),
            Texts = texts,
            IsFlags = EnumMembers.Of(contract.Type).IsFlags,
        };
    }

    private void AddParts(TypePlace place, JsonTypeInfo contract)
    {
        _outer.Add((contract.Type, place.Path));
        AddProperties(place.Path, contract);
        if (contract.ElementType is { } item)
        {
            Add(new(place.Path + RowPath.Items, item, null, place.Numbers));
        }
        foreach (var derived in contract.PolymorphismOptions?.DerivedTypes ?? [])
        {
            if (derived.TypeDiscriminator is not null)
            {
                AddSubtype(FormattableString.Invariant($"{place.Path}({derived.TypeDiscriminator})"), derived);
            }
        }
        _outer.RemoveAt(_outer.Count - 1);
    }

    private void AddSubtype(string path, JsonDerivedType derived)
    {
        var type = derived.DerivedType;
        var same = _outer.Find(outer => outer.Type == type).Path;
        _values.Add(new(path, ValueShape.Subtype, Role: PropertyRole.Stored)
        {
            SameAs = same,
            IsOpen = type.IsAssignableTo(typeof(OpenRecord)),
        });
        if (same is null)
        {
            _outer.Add((type, path));
            AddProperties(path, _json.DeclarationOf(type)!);
            _outer.RemoveAt(_outer.Count - 1);
        }
    }

    private void AddProperties(string path, JsonTypeInfo owner)
    {
        foreach (var property in owner.Properties.Where(PlainData.IsAutomatic))
        {
            var numbers = property.NumberHandling ?? owner.NumberHandling ?? owner.Options.NumberHandling;
            Add(new($"{path}.{property.Name}", property.PropertyType, property, numbers));
        }
    }

    private void AddDefault(TypePlace place, int index)
    {
        try
        {
            _values[index] = DeclaredDefault.AddTo(_values[index], place, new Layout(_values, place.Path), _json);
        }
        catch (Exception e) when (e is JsonException or NotSupportedException or ArgumentException
            or StateFormatException)
        {
            Problems.Add($"The default of {RowPath.Shown(place.Path)} does not fit its type: {e.Message}");
        }
    }
}
