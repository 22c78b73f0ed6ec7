using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Synod.Contracts.Typed;

/// <summary>Handles the properties that a type has gained since a value was stored, or can no longer set.</summary>
internal static class ChangedProperties
{
    /// <summary>What reflection says of each property. It is slow, and all old rows of a table need it.</summary>
    private static readonly ConditionalWeakTable<JsonPropertyInfo, Declaration> s_declarations = [];

    /// <summary>Checks one part of a stored value, and adds the initial values of new properties to it.</summary>
    /// <returns>Whether the part was changed.</returns>
    /// <exception cref="JsonException">The type would read another value.</exception>
    public static bool Adapt(JsonPlace place)
    {
        if (place is not { Contract.Kind: JsonTypeInfoKind.Object, Node: JsonObject members } || !place.CanBeReadAlone)
        {
            return false;
        }
        var count = members.Count;
        foreach (var property in place.Contract.Properties.Where(IsNullIfAbsent))
        {
            members.TryAdd(place.StoredNameOf(property) ?? property.Name, null);
        }
        AddInitialValues(place, members);
        CheckUnreadProperties(place, members);
        return members.Count > count;
    }

    /// <summary>Whether JSON omits a null of the property, although its absence reads as its initializer.</summary>
    public static bool HidesNull(JsonPropertyInfo property) =>
        property is { Get: not null, IsGetNullable: false, AssociatedParameter.IsMemberInitializer: true }
        && !property.PropertyType.IsValueType && OmitsNull(DeclarationOf(property).Condition);

    /// <summary>A nullable parameter needs no default.</summary>
    public static bool IsNullIfAbsent(JsonPropertyInfo property) =>
        property.AssociatedParameter is { IsMemberInitializer: false, HasDefaultValue: false, IsNullable: true };

    /// <summary>Whether a writer with this type omits null or 0. An absent property then has that value.</summary>
    public static bool MayBeOmitted(JsonPropertyInfo property) => property.IsGetNullable
        ? OmitsNull(DeclarationOf(property).Condition)
        : DeclarationOf(property).Condition is JsonIgnoreCondition.WhenWritingDefault
            && property.PropertyType.IsValueType;

    /// <summary>Null or 0.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2067", Justification = "A stored property keeps its struct.")]
    public static object? ZeroOf(Type type) => type.IsValueType && Nullable.GetUnderlyingType(type) is null
        ? RuntimeHelpers.GetUninitializedObject(type)
        : null;

    /// <summary>Generated code sets an absent <c>init</c> property to null or 0, in place of its initializer.</summary>
    private static void AddInitialValues(JsonPlace place, JsonObject members)
    {
        object? created = null;
        foreach (var property in place.Contract.Properties)
        {
            if (property is not { Get: { } get, IsExtensionData: false } || place.StoredNameOf(property) is not null
                || !(JsonPlace.IsRead(property, place.Contract) || DeclarationOf(property).HasField))
            {
                continue;
            }
            var isInit = property.AssociatedParameter is { IsMemberInitializer: true };
            var mayBeOmitted = MayBeOmitted(property);
            if ((isInit && mayBeOmitted) || get(created ??= Create(place)) is not { } initial
                || initial.Equals(ZeroOf(property.PropertyType)))
            {
                continue;
            }
            var path = $"{place.Path}.{property.Name}";
            if (mayBeOmitted)
            {
                throw new JsonException(
                    $"{path} is absent, which can mean null or 0, but its default is {initial}. A property with "
                    + "JsonIgnore must have no other default.");
            }
            if (!property.Options.TryGetTypeInfo(property.PropertyType, out var contract)
                || (isInit && property.CustomConverter is not null))
            {
                throw new JsonException($"{path} is absent, and its converter needs a stored value.");
            }
            var json = JsonSerializer.SerializeToNode(initial, contract);
            if (!JsonNode.DeepEquals(json, JsonSerializer.SerializeToNode(get(Create(place)), contract)))
            {
                throw new JsonException($"{path} is absent, and its initializer gives another value at each read.");
            }
            if (isInit)
            {
                members[property.Name] = json;
            }
        }
    }

    private static bool OmitsNull(JsonIgnoreCondition condition) =>
        condition is JsonIgnoreCondition.WhenWritingDefault or JsonIgnoreCondition.WhenWritingNull;

    /// <summary>An object as its constructor leaves it.</summary>
    private static object Create(JsonPlace place)
    {
        var (read, properties) = (place.Read(), place.Contract.Properties);
        if (place.Contract.ConstructorAttributeProvider is not ConstructorInfo constructor
            || !properties.Any(static property => property.AssociatedParameter is { IsMemberInitializer: true }))
        {
            return read; // A struct without a constructor has no initializers.
        }
        var arguments = new object?[constructor.GetParameters().Length];
        foreach (var property in properties)
        {
            if (property.AssociatedParameter is { IsMemberInitializer: false } parameter)
            {
                arguments[parameter.Position] = property.Get?.Invoke(read);
            }
        }
        return constructor.Invoke(BindingFlags.DoNotWrapExceptions, null, arguments, null);
    }

    /// <summary>Reading skips a property without a setter. One without a field is calculated, and may differ.</summary>
    private static void CheckUnreadProperties(JsonPlace place, JsonObject members)
    {
        JsonNode? read = null;
        foreach (var property in place.Contract.Properties)
        {
            if (property.Get is not null && !JsonPlace.IsRead(property, place.Contract)
                && place.StoredNameOf(property) is { } name && DeclarationOf(property).HasField
                && !JsonNode.DeepEquals(members[name], (read ??= place.Rewrite())![property.Name]))
            {
                throw new JsonException($"{place.Path}.{name} has no public setter for its stored value.");
            }
        }
    }

    private static Declaration DeclarationOf(JsonPropertyInfo property) => s_declarations.GetValue(property, Reflect);

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = StateJson.TrimmedMembers)]
    private static Declaration Reflect(JsonPropertyInfo property) => new(
        property.DeclaringType.GetFields(StateJson.DeclaredFields).Any(field => StateJson.Stores(property, field)),
        property.AttributeProvider?.GetCustomAttributes(typeof(JsonIgnoreAttribute), inherit: false)
            is [JsonIgnoreAttribute own] ? own.Condition : property.Options.DefaultIgnoreCondition);

    private sealed record Declaration(bool HasField, JsonIgnoreCondition Condition);
}
