using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Synod.Contracts.Typed;

/// <summary>
/// A property varies if its code reads a clock or a static variable. Its result can then differ from the stored value
/// in an unchanged program. For any other property, such a difference shows that its class was edited.
/// </summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "A trimmed method cannot run.")]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "A trimmed method cannot run.")]
internal static class VaryingProperty
{
    /// <summary>Generic methods can call ever new instances of themselves.</summary>
    private const int MembersMax = 4096;

    private const BindingFlags OfInstances = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly ConditionalWeakTable<JsonPropertyInfo, StrongBox<bool>> s_known = [];

    /// <summary>Whether the result of a property may replace a stored value that differs from it.</summary>
    public static bool MayReplace(JsonPropertyInfo property, JsonTypeInfo owner, JsonNode? stored)
    {
        if (!RuntimeFeature.IsDynamicCodeSupported)
        {
            // A native application cannot read its code, so it protects each value that can be an amount.
            var type = Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType;
            return type.IsEnum || !HasNumber(stored);
        }
        return s_known.GetOrAdd(property, static (each, contract) => new(Varies(each, contract)), owner).Value;
    }

    /// <summary>Whether the value that the constructor gives a field varies.</summary>
    public static bool IsInitializedByInput(FieldInfo field, JsonTypeInfo owner) =>
        owner.ConstructorAttributeProvider is ConstructorInfo constructor
        && ReachedFrom(constructor, owner.Type, [field]) is var used && used.Contains(field) && used.Exists(IsInput);

    private static bool HasNumber(JsonNode? json) => json switch
    {
        JsonArray items => items.Any(HasNumber),
        JsonObject members => members.Any(static member => HasNumber(member.Value)),
        _ => json?.GetValueKind() is JsonValueKind.Number or JsonValueKind.String
            && double.TryParse(json.ToString(), CultureInfo.InvariantCulture, out _),
    };

    /// <summary>Its code is its getter, and each step of a read that uses a field of that getter.</summary>
    private static bool Varies(JsonPropertyInfo property, JsonTypeInfo owner)
    {
        var getter = (property.AttributeProvider as PropertyInfo)?.GetMethod ?? property.AttributeProvider;
        var read = getter is MemberInfo member ? ReachedFrom(member, owner.Type, []) : [];
        var fields = read.FindAll(static each => each is FieldInfo { IsStatic: false });
        return read.Exists(IsInput) || StepsOfRead(property, owner)
            .Select(step => ReachedFrom(step, owner.Type, fields))
            .Any(used => used.Exists(fields.Contains) && used.Exists(IsInput));
    }

    private static IEnumerable<MethodBase> StepsOfRead(JsonPropertyInfo property, JsonTypeInfo owner)
    {
        var setters = owner.Properties.Select(static each => (each.AttributeProvider as PropertyInfo)?.SetMethod);
        var callbacks = owner.Type.GetMethods(OfInstances).Where(static method => method.Name.Split('.')[^1]
            is nameof(IJsonOnDeserialized.OnDeserialized) or nameof(IJsonOnSerializing.OnSerializing));
        var isParameter = property.AssociatedParameter is { IsMemberInitializer: false };
        var constructor = isParameter ? owner.ConstructorAttributeProvider : null;
        return setters.Concat<object?>(callbacks).Append(constructor).OfType<MethodBase>();
    }

    private static bool IsInput(MemberInfo member) => member switch
    {
        _ when IsOfRuntime(member) => member.Name is "get_Now" or "get_UtcNow" or "get_Today"
            || member.DeclaringType?.Name is "TimeProvider" or "Stopwatch"
            || member.Name is "GetEnvironmentVariable" or "get_TickCount" or "get_TickCount64",
        // The compiler keeps lambdas and literals in static fields of its own classes.
        FieldInfo { IsStatic: true, DeclaringType.Name: not ['<', ..] } field =>
            !(field.IsInitOnly && field.FieldType.IsValueType),
        _ => member is MethodBase { IsAbstract: true },
    };

    private static bool IsOfRuntime(MemberInfo member) =>
        member.DeclaringType?.Namespace?.Split('.')[0] == nameof(System);

    private static List<MemberInfo> ReachedFrom(MemberInfo start, Type owner, List<MemberInfo> fields)
    {
        List<MemberInfo> reached = [start];
        for (var i = 0; i < Math.Min(reached.Count, MembersMax); i++)
        {
            if (!IsOfRuntime(reached[i]))
            {
                reached.AddRange([.. UsedBy(reached[i], owner, fields).Except(reached)]);
            }
        }
        return reached;
    }

    private static List<MemberInfo> UsedBy(MemberInfo member, Type owner, List<MemberInfo> fields) => member switch
    {
        FieldInfo { IsStatic: true, DeclaringType.TypeInitializer: { } initializer } => [initializer],
        ConstructorInfo { IsStatic: false } constructor when owner.IsAssignableTo(constructor.DeclaringType) =>
            WithoutOtherInitializers(constructor, fields),
        MethodBase method => [.. MethodCode.MembersIn(method), .. FurtherBodiesOf(method, owner)],
        _ => [],
    };

    /// <summary>The overrides of a method, and the body of an iterator.</summary>
    private static IEnumerable<MethodInfo> FurtherBodiesOf(MethodBase method, Type owner)
    {
        var overrides = owner.GetMethods(OfInstances).Where(each => method.IsVirtual && each.Name == method.Name);
        var iterator = method.GetCustomAttribute<StateMachineAttribute>()?.StateMachineType;
        return iterator?.GetMethod("MoveNext", OfInstances) is { } body ? overrides.Append(body) : overrides;
    }

    /// <summary>
    /// An initializer such as <c>Created = DateTime.UtcNow</c> does not let the other parameters vary. Each initializer
    /// ends with its field, and all precede the constructor of the base class.
    /// </summary>
    private static List<MemberInfo> WithoutOtherInitializers(ConstructorInfo constructor, List<MemberInfo> fields)
    {
        var type = constructor.DeclaringType!;
        var members = MethodCode.MembersIn(constructor);
        var end = members.FindIndex(each => each is ConstructorInfo && each.DeclaringType == type.BaseType);
        var isOther = false;
        for (var i = end - 1; i >= 0; i--)
        {
            if (members[i] is FieldInfo { IsStatic: false } field && field.DeclaringType == type)
            {
                isOther = !fields.Contains(field);
            }
            if (isOther)
            {
                members.RemoveAt(i);
            }
        }
        return members;
    }
}
