using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Reflection.Metadata;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Synod.Contracts.Typed;

/// <summary>
/// How a type treats one property. Reading, indexes and the comparison of versions all ask here, so they agree.
/// </summary>
internal sealed class PropertyModel
{
    private static readonly ConditionalWeakTable<JsonPropertyInfo, PropertyModel> s_known = [];

    private readonly JsonIgnoreCondition _condition;
    private StrongBox<bool>? _hasVaryingDefault;

    private PropertyModel(JsonPropertyInfo property, JsonTypeInfo owner)
    {
        Property = property;
        Owner = owner;
        _condition = property.AttributeProvider?.GetCustomAttributes(typeof(JsonIgnoreAttribute), inherit: false)
            is [JsonIgnoreAttribute own] ? own.Condition : property.Options.DefaultIgnoreCondition;
        Setter = (property.AttributeProvider as PropertyInfo)?.SetMethod;
        Field = StateJson.FieldOf(property);
        Role = FindRole();
        var canBeDerived = Role == PropertyRole.Stored && !HasField && !IsRequired;
        HasEmptySetter = canBeDerived && property.AssociatedParameter is null && IsEmpty(Setter);
        IsDerived = HasEmptySetter || (canBeDerived && WritesAllFields(owner));
    }

    public JsonPropertyInfo Property { get; }

    public JsonTypeInfo Owner { get; }

    public PropertyRole Role { get; }

    public FieldInfo? Field { get; }

    public bool HasField => Field is not null;

    /// <summary>Whether the application has written its getter, and not the compiler.</summary>
    public bool HasOwnGetter => Property.AttributeProvider is PropertyInfo { GetMethod: { } getter }
        && !getter.IsDefined(typeof(CompilerGeneratedAttribute));

    /// <summary>Whether it has a setter, although its value can only come from other stored properties.</summary>
    public bool IsDerived { get; }

    /// <summary>Whether its setter certainly does nothing. A native application cannot know that.</summary>
    public bool HasEmptySetter { get; }

    public bool IsCalculated => IsDerived || Role == PropertyRole.Calculated;

    public bool IsSkipped => IsCalculated || Role == PropertyRole.Ignored;

    /// <summary>Trimming keeps it, because the generated context asks for the property by its name.</summary>
    public MethodInfo? Setter { get; }

    /// <summary>What a row without the property reads, as far as the type alone shows that.</summary>
    public AbsentValue Absent => field ??= AbsentValue.Probe(this);

    /// <summary>Whether a row that lacks the property can read another value tomorrow.</summary>
    public bool HasVaryingDefault => (_hasVaryingDefault ??= new(FindVaryingDefault())).Value;

    /// <summary>Generated code sets such a property to null or 0 if it is absent, whatever its initializer.</summary>
    public bool IsInit => Property.AssociatedParameter is { IsMemberInitializer: true };

    /// <summary>A nullable parameter needs no default.</summary>
    public bool IsNullIfAbsent =>
        Property.AssociatedParameter is { IsMemberInitializer: false, HasDefaultValue: false, IsNullable: true };

    public bool IsRequired => !IsNullIfAbsent && (Property.IsRequired
        || Property.AssociatedParameter is { IsMemberInitializer: false, HasDefaultValue: false });

    /// <summary>Whether a writer with this type omits null or 0. An absent property then has that value.</summary>
    public bool MayBeOmitted => Property.IsGetNullable
        ? OmitsNull
        : _condition is JsonIgnoreCondition.WhenWritingDefault && Property.PropertyType.IsValueType;

    /// <summary>Whether JSON omits a null of the property, although its absence reads as its initializer.</summary>
    public bool HidesNull =>
        Property is { Get: not null, IsGetNullable: false, PropertyType.IsValueType: false } && IsInit && OmitsNull;

    /// <summary>Null if it has the format of the context.</summary>
    public JsonNumberHandling? OwnNumbers => Property.NumberHandling ?? Owner.NumberHandling;

    public bool OmitsNull =>
        _condition is JsonIgnoreCondition.WhenWritingDefault or JsonIgnoreCondition.WhenWritingNull;

    private bool HasPrivateSetter => Setter is { IsPublic: false } && _condition != JsonIgnoreCondition.WhenReading
        && Property is { Get: not null, AssociatedParameter: null };

    public static PropertyModel Of(JsonPropertyInfo property, JsonTypeInfo owner) =>
        s_known.GetOrAdd(property, static (each, contract) => new(each, contract), owner);

    public static IEnumerable<PropertyModel> AllOf(JsonTypeInfo owner) =>
        owner.Properties.Where(static property => !property.IsExtensionData).Select(property => Of(property, owner));

    /// <summary>
    /// Lets the serializer use the setters that generated code cannot reach. It skips the value for an empty setter,
    /// so that this can be an <see cref="UncertainMark"/>.
    /// </summary>
    public static void AdjustSetters(JsonTypeInfo owner)
    {
        foreach (var model in AllOf(owner).Where(static each => each.HasEmptySetter || each.HasPrivateSetter))
        {
            model.Property.Set = model.HasEmptySetter ? null : model.Set;
        }
    }

    public void Set(object target, object? value) =>
        Setter!.Invoke(target, BindingFlags.DoNotWrapExceptions, null, [value], null);

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "The trimmed body is the one that would run.")]
    private static bool IsEmpty(MethodInfo? setter) => RuntimeFeature.IsDynamicCodeCompiled
        && setter?.GetMethodBody()?.GetILAsByteArray() is { } code
        && Array.TrueForAll(code, static each => (ILOpCode)each is ILOpCode.Nop or ILOpCode.Ret);

    /// <summary>False if no field is visible, because trimming can hide them.</summary>
    private static bool WritesAllFields(JsonTypeInfo owner) =>
        owner.Properties.Where(static each => StateJson.FieldOf(each) is not null).ToList() is [_, ..] withField
        && withField.TrueForAll(static each => each.Get is not null);

    /// <summary>A native application cannot read its code, so each initializer of it can vary.</summary>
    private bool FindVaryingDefault() => Role == PropertyRole.Stored && !MayBeOmitted && Field is not null
        && (RuntimeFeature.IsDynamicCodeSupported
            ? VaryingProperty.IsInitializedByInput(Field, Owner)
            : Absent.Kind != Absence.Zero && Property.AssociatedParameter is not { IsMemberInitializer: false });

    private PropertyRole FindRole()
    {
        if (_condition == JsonIgnoreCondition.Always)
        {
            return PropertyRole.Ignored;
        }
        var isRead = JsonPlace.IsRead(Property, Owner) || HasPrivateSetter;
        if (Property.Get is null || _condition == JsonIgnoreCondition.WhenWriting)
        {
            return isRead ? PropertyRole.SetOnly : PropertyRole.Ignored;
        }
        if (isRead)
        {
            return PropertyRole.Stored;
        }
        return HasField ? PropertyRole.GetOnly : PropertyRole.Calculated;
    }
}
