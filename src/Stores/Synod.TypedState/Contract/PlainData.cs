using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Synod.Contracts.Typed;
using Synod.TypedState.Json;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Contract;

/// <summary>Decides which types are plain data, and makes the serializer run none of their code.</summary>
internal static class PlainData
{
    /// <summary>No stored property can have this name.</summary>
    private const string UnknownName = "(unknown)";

    /// <summary>Whether the compiler has written the getter. Every other property is a calculation.</summary>
    public static bool IsAutomatic(JsonPropertyInfo property) =>
        property.AttributeProvider is PropertyInfo { GetMethod: { } getter } && IsGenerated(getter);

    public static string SourceNameOf(JsonPropertyInfo property) =>
        (property.AttributeProvider as MemberInfo)?.Name ?? property.Name;

    /// <summary>Why objects of this type are no plain data, with the remedy; null if they are.</summary>
    public static string? ProblemOf(JsonTypeInfo contract)
    {
        var type = contract.Type;
        if (StateJson.IsOfRuntime(type))
        {
            return $"{StateJson.SourceNameOf(type)} cannot be stored. Use a record of your own.";
        }
        if (type.IsAbstract && contract.PolymorphismOptions is null)
        {
            return $"{type.Name} needs a [JsonDerivedType] with a discriminator for each of its subtypes.";
        }
        if (contract is not { OnSerializing: null, OnSerialized: null, OnDeserializing: null, OnDeserialized: null })
        {
            return $"{type.Name} has a callback of the serializer. Move that code into a command.";
        }
        foreach (var property in contract.Properties)
        {
            if (ProblemOf(property) is { } problem)
            {
                return $"{type.Name}.{SourceNameOf(property)} {problem}";
            }
        }
        return FieldWithoutProperty(contract) is { } field
            ? $"{type.Name}.{StateJson.NameOf(field)} would not be stored. Make it a public automatic property without "
                + "[JsonIgnore]."
            : null;
    }

    /// <summary>A command or an answer need not be plain data. It then keeps the serializer's usual rules.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2072", Justification = "The JSON context keeps the type.")]
    public static void Adjust(JsonTypeInfo contract)
    {
        if (contract.Kind != JsonTypeInfoKind.Object || ProblemOf(contract) is not null)
        {
            return;
        }
        if (!contract.Type.IsAbstract)
        {
            contract.CreateObject = () => RuntimeHelpers.GetUninitializedObject(contract.Type);
        }
        contract.UnmappedMemberHandling = JsonUnmappedMemberHandling.Skip; // A Layout has checked the properties.
        foreach (var property in contract.Properties.ToList())
        {
            if (IsAutomatic(property))
            {
                AlwaysStore(property);
            }
            else
            {
                contract.Properties.Remove(property);
            }
        }
        if (contract.Type.IsAssignableTo(typeof(OpenRecord)))
        {
            contract.Properties.Add(UnknownPropertiesOf(contract));
        }
    }

    private static bool IsGenerated(MethodInfo accessor) =>
        !accessor.IsAbstract && accessor.IsDefined(typeof(CompilerGeneratedAttribute), inherit: false);

    private static string? ProblemOf(JsonPropertyInfo property)
    {
        if (property.AttributeProvider is not PropertyInfo declared)
        {
            // The generator does not describe each ignored member. If it has data, the check of the fields finds it.
            return property is { Get: null, Set: null } ? null : "is a field. Make it an automatic property.";
        }
        var hasOwnSetter = declared.SetMethod is { IsAbstract: false } setter && !IsGenerated(setter);
        var isFilled = declared.SetMethod is { IsAbstract: false } || property.AssociatedParameter is not null;
        if (hasOwnSetter || (isFilled && !IsAutomatic(property)))
        {
            return "has an accessor with code. Store the value in an automatic property, such as { get; init; }, and "
                + "put the code into a method or a property without a setter.";
        }
        return property switch
        {
            _ when !IsAutomatic(property) => null,
            _ when declared.SetMethod is null =>
                "has no setter. Add init, which may be private, or make it a calculation with =>.",
            { IsExtensionData: true } => $"is extension data. Derive the type from {nameof(OpenRecord)} instead.",
            { Get: null } => "would not be stored. Make its getter public, and remove [JsonIgnore].",
            _ when property.Name is "" or ['$', ..] || property.Name.AsSpan().ContainsAny(RowPath.Separators) =>
                $"has the name \"{property.Name}\" in JSON. Choose one without a leading $, a dot or a bracket.",
            _ => null,
        };
    }

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = StateJson.TrimmedMembers)]
    private static FieldInfo? FieldWithoutProperty(JsonTypeInfo contract)
    {
        var stored = contract.Properties.Where(IsAutomatic).Select(static each => (PropertyInfo)each.AttributeProvider!)
            .ToList();
        for (var type = WithFields(contract.Type); type is not null && type != typeof(OpenRecord); type = type.BaseType)
        {
            foreach (var field in type.GetFields(StateJson.DeclaredFields))
            {
                if (!stored.Exists(property => Stores(property, field)))
                {
                    return field;
                }
            }
        }
        return null;
    }

    /// <summary>A property that hides another one with <c>new</c> does not store that one. An override does.</summary>
    private static bool Stores(PropertyInfo property, FieldInfo field) =>
        field.Name == $"<{property.Name}>k__BackingField"
        && field.DeclaringType!.IsAssignableTo(property.GetMethod!.GetBaseDefinition().DeclaringType);

    /// <summary>The same type. Trimming keeps the fields of open records only if code asks one for its type.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2067", Justification = "The JSON context keeps the type.")]
    private static Type WithFields(Type type) => !type.IsAbstract && type.IsAssignableTo(typeof(OpenRecord))
        ? TypeOf((OpenRecord)RuntimeHelpers.GetUninitializedObject(type))
        : type;

    [return: DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.AllFields)]
    private static Type TypeOf(OpenRecord record) => record.GetType();

    private static void AlwaysStore(JsonPropertyInfo property)
    {
        var setter = MethodInvoker.Create(((PropertyInfo)property.AttributeProvider!).SetMethod!);
        property.Set = (target, value) => setter.Invoke(target, value);
        property.ObjectCreationHandling = JsonObjectCreationHandling.Replace;
        if (property.ShouldSerialize is not null)
        {
            property.ShouldSerialize = static (_, _) => true; // An absent property would read its default.
        }
    }

    private static JsonPropertyInfo UnknownPropertiesOf(JsonTypeInfo contract) =>
        JsonMetadataServices.CreatePropertyInfo<OrderedDictionary<string, JsonElement>>(contract.Options, new()
        {
            IsProperty = true,
            IsPublic = true,
            IsExtensionData = true,
            DeclaringType = contract.Type,
            PropertyName = UnknownName,
            Getter = static owner => ((OpenRecord)owner).Unknown,
            Setter = static (owner, value) => ((OpenRecord)owner).Unknown = value,
        });
}
