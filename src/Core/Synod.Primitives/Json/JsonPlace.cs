using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Synod.Primitives.Json;

/// <summary>A part of a stored value, with the type that will read it.</summary>
/// <param name="Node">The part.</param>
/// <param name="Declared">The contract of its property or collection.</param>
/// <param name="Contract">The same, or that of the derived type which the part names.</param>
/// <param name="Path">
/// Such as <c>$.Lines[].Status</c>. It has no index or key, and a type inside itself has the path of the outer one. So
/// a type has a limited number of paths. Paths are stored, so their form must not change.
/// </param>
internal sealed record JsonPlace(JsonNode Node, JsonTypeInfo Declared, JsonTypeInfo Contract, string Path)
{
    /// <summary>Whether its property has a format for numbers, which its own contract cannot read.</summary>
    public bool HasOwnNumbers { get; private init; }

    public JsonPlace? Outer { get; private init; }

    public JsonPlace Root => Outer?.Root ?? this;

    /// <summary>Lists the parts of a value, inner ones first, except those of exact types.</summary>
    public static List<JsonPlace> AllOf(JsonNode? value, JsonTypeInfo contract) =>
        AllOf(value, contract, static type => !IsExact(Nullable.GetUnderlyingType(type) ?? type));

    /// <summary>Lists the parts of a value, inner ones first. It skips the types that are not wanted.</summary>
    public static List<JsonPlace> AllOf(JsonNode? value, JsonTypeInfo contract, Func<Type, bool> isWanted)
    {
        List<JsonPlace> all = [];
        if (value is not null && isWanted(contract.Type))
        {
            Add(all, new(value, contract.Type, "$", false), contract.Options, isWanted, null);
        }
        return all;
    }

    /// <summary>Whether the type either reads a value as it is stored, or fails.</summary>
    public static bool IsExact(Type type) =>
        type == typeof(string) || (type.IsPrimitive && type != typeof(double) && type != typeof(float));

    /// <summary>Whether reading gives the property its stored value.</summary>
    public static bool IsRead(JsonPropertyInfo property, JsonTypeInfo owner) =>
        property.Set is not null || property.AssociatedParameter is not null
        || (property.Get is not null && JsonObjectCreationHandling.Populate == (property.ObjectCreationHandling
            ?? owner.PreferredPropertyObjectCreationHandling ?? owner.Options.PreferredObjectCreationHandling));

    public object Read() => Node.Deserialize(Declared)!;

    /// <summary>The name under which this object has a property; null if it lacks the property.</summary>
    public string? StoredNameOf(JsonPropertyInfo property) =>
        Node.AsObject().ContainsKey(property.Name) ? property.Name
        : !Contract.Options.PropertyNameCaseInsensitive ? null
        : Node.AsObject().Select(static member => member.Key)
            .FirstOrDefault(name => name.Equals(property.Name, StringComparison.OrdinalIgnoreCase));

    /// <summary>A converter of the application defines the meaning of its JSON itself.</summary>
    public static bool IsBuiltIn(JsonConverter? converter) =>
        converter is null || converter.GetType().Assembly == typeof(JsonConverter).Assembly;

    private static void Add(
        List<JsonPlace> all, Part part, JsonSerializerOptions options, Func<Type, bool> isWanted, JsonPlace? outer)
    {
        var (node, type, path, hasOwnNumbers) = part;
        if (node is null || !options.TryGetTypeInfo(Nullable.GetUnderlyingType(type) ?? type, out var declared)
            || !IsBuiltIn(declared.Converter))
        {
            return;
        }
        var contract = declared;
        if (declared.PolymorphismOptions is { } derived
            && (node as JsonObject)?[derived.TypeDiscriminatorPropertyName]?.ToString() is { } name
            && derived.DerivedTypes.FirstOrDefault(
                each => FormattableString.Invariant($"{each.TypeDiscriminator}") == name) is { DerivedType: { } named })
        {
            (contract, path) = (options.GetTypeInfo(named), $"{path}({name})");
        }
        for (var same = outer; same is not null; same = same.Outer)
        {
            path = same.Contract.Type == contract.Type ? same.Path : path;
        }
        var place = new JsonPlace(node, declared, contract, path) { Outer = outer, HasOwnNumbers = hasOwnNumbers };
        foreach (var inner in place.Parts(isWanted))
        {
            Add(all, inner, options, isWanted, place);
        }
        all.Add(place);
    }

    private IEnumerable<Part> Parts(Func<Type, bool> isWanted)
    {
        if (Contract.Kind == JsonTypeInfoKind.Object && Node is JsonObject)
        {
            return from property in Contract.Properties
                   where isWanted(property.PropertyType) && property is not { Get: null, Set: null }
                   where !property.IsExtensionData && IsRead(property, Contract) && IsBuiltIn(property.CustomConverter)
                   let name = StoredNameOf(property)
                   where name is not null
                   select new Part(
                       Node[name], property.PropertyType, $"{Path}.{name}",
                       (property.NumberHandling ?? Contract.NumberHandling) is not null);
        }
        if (Contract.ElementType is not { } element || !isWanted(element))
        {
            return [];
        }
        var path = Path + "[]";
        var items = (Contract.Kind, Node) switch
        {
            (JsonTypeInfoKind.Dictionary, JsonObject entries) => entries.Select(static entry => entry.Value),
            // A collection that names its derived type is an object.
            (JsonTypeInfoKind.Enumerable, JsonObject described) => described["$values"] as JsonArray,
            _ => Node as JsonArray,
        };
        return (items ?? []).Select(item => new Part(item, element, path, HasOwnNumbers));
    }

    private readonly record struct Part(JsonNode? Node, Type Type, string Path, bool HasOwnNumbers);
}
