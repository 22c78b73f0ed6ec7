using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Synod.Contracts.Typed;

/// <summary>
/// Finds where System.Text.Json would read another value than the stored one, because the type has changed since.
/// <see cref="EnumNames"/> does this for enums.
/// </summary>
internal static class TypeChanges
{
    /// <summary>What reflection says of each property. It is slow, and all old rows of a table need it.</summary>
    private static readonly ConditionalWeakTable<JsonPropertyInfo, Declaration> s_declarations = [];

    /// <summary>Checks one part of a stored value, and adds the initial values of new properties to it.</summary>
    /// <returns>Whether the part was changed.</returns>
    /// <exception cref="JsonException">The type would read another value.</exception>
    public static bool Adapt(JsonPlace place)
    {
        switch (place.Contract.Kind, place.Node)
        {
            case (JsonTypeInfoKind.None, JsonValue value):
                CheckScalar(place, value);
                return false;
            case var _ when HasReferences(place):
            case (not JsonTypeInfoKind.Object, _) when place.HasOwnNumbers:
                return false;
            case (JsonTypeInfoKind.Enumerable, JsonArray items):
                CheckCount(place, items);
                return false;
            case (JsonTypeInfoKind.Dictionary, JsonObject entries):
                CheckKeys(place, entries);
                return false;
            case (JsonTypeInfoKind.Object, JsonObject members):
                var count = members.Count;
                AddInitialValues(place, members);
                CheckUnreadProperties(place, members);
                return members.Count > count;
            default:
                return false;
        }
    }

    /// <summary>Whether JSON omits a null of the property, although its absence reads as its initializer.</summary>
    public static bool HidesNull(JsonPropertyInfo property) =>
        property is { Get: not null, IsGetNullable: false, AssociatedParameter.IsMemberInitializer: true }
        && !property.PropertyType.IsValueType && OmitsNull(DeclarationOf(property).Condition);

    /// <summary>A part that refers to another one cannot be read alone.</summary>
    private static bool HasReferences(JsonPlace place) =>
        place.Contract.Options.ReferenceHandler == ReferenceHandler.Preserve
        && place.Node.ToJsonString().Contains("\"$ref\"", StringComparison.Ordinal);

    private static object Read(JsonPlace place) => place.Node.Deserialize(place.Declared)!;

    private static JsonNode? Rewrite(JsonPlace place) => JsonSerializer.SerializeToNode(Read(place), place.Declared);

    private static void CheckScalar(JsonPlace place, JsonValue value)
    {
        var type = place.Contract.Type;
        if (value.GetValueKind() == JsonValueKind.Number
            && (type == typeof(double) || type == typeof(float) || type == typeof(decimal) || type == typeof(Half))
            && Rewrite(place) is { } read && read.GetValueKind() == JsonValueKind.Number
            && !JsonNode.DeepEquals(value, read))
        {
            throw new JsonException($"{place.Path} is {value}, which a {type.Name} would round to {read}.");
        }
        if (type == typeof(DateTimeOffset) && value.TryGetValue(out DateTime time)
            && time.Kind == DateTimeKind.Unspecified)
        {
            throw new JsonException($"{place.Path} has no offset, so its time would depend on the machine.");
        }
    }

    private static void CheckCount(JsonPlace place, JsonArray items)
    {
        var type = place.Contract.Type;
        if (!type.IsArray && !(type.IsGenericType && type.GetGenericTypeDefinition() == typeof(List<>))
            && Read(place) is IEnumerable read && read.Cast<object>().Count() < items.Count)
        {
            throw new JsonException($"{place.Path} has equal items, which a set would drop.");
        }
    }

    /// <summary>The text of a local time depends on the machine, and an enum can have second names.</summary>
    private static void CheckKeys(JsonPlace place, JsonObject entries)
    {
        var type = place.Contract.KeyType!;
        if (type != typeof(string) && type != typeof(DateTime) && Rewrite(place) is JsonObject read
            && (!type.IsEnum || read.Count < entries.Count)
            && entries.FirstOrDefault(entry => !read.ContainsKey(entry.Key)).Key is { } lost)
        {
            throw new JsonException($"{place.Path} has the key {lost}, which a {type.Name} would change.");
        }
    }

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
                || IsZero(initial, property.PropertyType))
            {
                continue;
            }
            var path = $"{place.Path}.{property.Name}";
            if (mayBeOmitted)
            {
                throw new JsonException($"{path} is absent, which can mean null or 0, but its default is {initial}.");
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

    /// <summary>Whether a writer with this type omits null or 0. An absent property then has that value.</summary>
    private static bool MayBeOmitted(JsonPropertyInfo property) => property.IsGetNullable
        ? OmitsNull(DeclarationOf(property).Condition)
        : DeclarationOf(property).Condition is JsonIgnoreCondition.WhenWritingDefault
            && property.PropertyType.IsValueType;

    private static bool OmitsNull(JsonIgnoreCondition condition) =>
        condition is JsonIgnoreCondition.WhenWritingDefault or JsonIgnoreCondition.WhenWritingNull;

    /// <summary>An object as its constructor leaves it.</summary>
    private static object Create(JsonPlace place)
    {
        var (read, properties) = (Read(place), place.Contract.Properties);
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

    [UnconditionalSuppressMessage("Trimming", "IL2067", Justification = "The value shows that its struct is kept.")]
    private static bool IsZero(object value, Type type) => type.IsValueType && Nullable.GetUnderlyingType(type) is null
        && value.Equals(RuntimeHelpers.GetUninitializedObject(type));

    /// <summary>Reading skips a property without a setter. One without a field is calculated, and may differ.</summary>
    private static void CheckUnreadProperties(JsonPlace place, JsonObject members)
    {
        JsonNode? read = null;
        foreach (var property in place.Contract.Properties)
        {
            if (property.Get is not null && !JsonPlace.IsRead(property, place.Contract)
                && place.StoredNameOf(property) is { } name && DeclarationOf(property).HasField
                && !JsonNode.DeepEquals(members[name], (read ??= Rewrite(place))![property.Name]))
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
