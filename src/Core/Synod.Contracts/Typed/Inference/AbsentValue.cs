using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Synod.Contracts.Typed;

/// <summary>The value of a property that a row lacks.</summary>
/// <param name="Kind">Where it comes from.</param>
/// <param name="Json">An initial value; null if it is not known.</param>
/// <param name="Problem">Why the value is refused or not known.</param>
internal sealed record AbsentValue(Absence Kind, byte[]? Json = null, string? Problem = null)
{
    private static readonly AbsentValue s_zero = new(Absence.Zero);

    /// <summary>Null or 0.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2067", Justification = "A stored property keeps its struct.")]
    public static object? ZeroOf(Type type) => type.IsValueType && Nullable.GetUnderlyingType(type) is null
        ? RuntimeHelpers.GetUninitializedObject(type)
        : null;

    /// <param name="model">The property.</param>
    /// <param name="create">Gives a new object as its constructor leaves it.</param>
    public static AbsentValue Of(PropertyModel model, Func<object> create)
    {
        var property = model.Property;
        if (model.Role is not (PropertyRole.Stored or PropertyRole.GetOnly) || (model.IsInit && model.MayBeOmitted)
            || property.Get!(create()) is not { } initial || initial.Equals(ZeroOf(property.PropertyType)))
        {
            return s_zero;
        }
        if (model.MayBeOmitted)
        {
            return Refused($"that can mean null or 0, but its default is {initial}. A property with JsonIgnore must "
                + "have no other default");
        }
        if (!property.Options.TryGetTypeInfo(property.PropertyType, out var contract)
            || (model.IsInit && property.CustomConverter is not null))
        {
            return Refused("its converter needs a stored value");
        }
        var json = JsonSerializer.SerializeToUtf8Bytes(initial, contract);
        return json.AsSpan().SequenceEqual(JsonSerializer.SerializeToUtf8Bytes(property.Get(create()), contract))
            ? new(Absence.Initial, json)
            : Refused("its initializer gives another value at each read");
    }

    /// <summary>The value in an object whose constructor has got empty arguments.</summary>
    public static AbsentValue Probe(PropertyModel model)
    {
        if (model.IsRequired)
        {
            return Refused("it has no default");
        }
        try
        {
            return Of(model, () => Construct(model.Owner, EmptyArgumentFor) ?? model.Owner.CreateObject?.Invoke()
                ?? ZeroOf(model.Owner.Type) ?? throw new NotSupportedException("The type has no constructor."));
        }
#pragma warning disable CA1031 // The constructor needs real arguments, so each row that lacks the property is checked.
        catch (Exception e)
#pragma warning restore CA1031
        {
            return new(Absence.Initial, Problem: e.Message);
        }
    }

    /// <summary>An object as its constructor has left it, before generated code set its <c>init</c> ones.</summary>
    public static object Initialized(object read, JsonTypeInfo contract) =>
        contract.Properties.Any(static property => property.AssociatedParameter is { IsMemberInitializer: true })
            ? Construct(contract, property => property.Get?.Invoke(read)) ?? read
            : read;

    /// <summary>Null for a struct without a constructor, which has no initializers either.</summary>
    private static object? Construct(JsonTypeInfo contract, Func<JsonPropertyInfo, object?> argumentFor)
    {
        if (contract.ConstructorAttributeProvider is not ConstructorInfo constructor)
        {
            return null;
        }
        var arguments = new object?[constructor.GetParameters().Length];
        foreach (var property in contract.Properties)
        {
            if (property.AssociatedParameter is { IsMemberInitializer: false } parameter)
            {
                arguments[parameter.Position] = argumentFor(property);
            }
        }
        return constructor.Invoke(BindingFlags.DoNotWrapExceptions, null, arguments, null);
    }

    private static object? EmptyArgumentFor(JsonPropertyInfo property) => property.AssociatedParameter switch
    {
        { HasDefaultValue: true } parameter => parameter.DefaultValue,
        { IsNullable: false } when property.PropertyType == typeof(string) => "",
        _ => null,
    };

    private static AbsentValue Refused(string problem) => new(Absence.Refused, Problem: problem);
}
