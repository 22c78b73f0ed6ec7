using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Synod.Contracts.Typed;
using Synod.TypedState.Json;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Contract;

/// <summary>Finds the default of a property in its declaration. It runs no initializer.</summary>
internal static class DeclaredDefault
{
    /// <exception cref="JsonException">A <see cref="StoredDefaultAttribute"/> does not fit the property.</exception>
    public static ValueShape AddTo(ValueShape shape, TypePlace place, Layout layout, StateJson json)
    {
        if (place.Property is not { } property)
        {
            return shape;
        }
        var parameter = property.AssociatedParameter is { IsMemberInitializer: false } found ? found : null;
        if ((AttributeOf(property.AttributeProvider) ?? AttributeOf(parameter?.AttributeProvider)) is { } attribute)
        {
            return With(shape, JsonOf(attribute.Value, place, layout, json), place, json);
        }
        if (parameter is { HasDefaultValue: true, DefaultValue: { } constant })
        {
            // The default of a struct can have a null that its type forbids.
            var bytes = JsonSerializer.SerializeToUtf8Bytes(constant, place.ContractIn(json));
            return layout.FirstMismatchIn(bytes) is null ? With(shape, TextOf(bytes), place, json) : shape;
        }
        var empty = shape switch
        {
            { IsNeverNull: false } => "null",
            { Kind: ValueShape.List } => "[]",
            { Kind: ValueShape.Map } => "{}",
            _ => null,
        };
        return shape with { Default = empty, MayHaveInitializer = parameter is null };
    }

    [UnconditionalSuppressMessage("Trimming", "IL2072", Justification = "The JSON context keeps the type.")]
    private static ValueShape With(ValueShape shape, string text, TypePlace place, StateJson json) => shape with
    {
        Default = text,
        IsDefaultZero = place.PlainType.IsValueType && RuntimeHelpers.GetUninitializedObject(place.PlainType)
            .Equals(JsonSerializer.Deserialize(text, place.ContractIn(json))),
    };

    private static StoredDefaultAttribute? AttributeOf(ICustomAttributeProvider? member) =>
        member?.GetCustomAttributes(typeof(StoredDefaultAttribute), inherit: false) is [StoredDefaultAttribute found]
            ? found
            : null;

    private static string JsonOf(object? given, TypePlace place, Layout layout, StateJson json)
    {
        var contract = place.ContractIn(json);
        var isComposite = json.ContractOf(place.PlainType).Kind != JsonTypeInfoKind.None && !place.HasConverter;
        var text = given switch
        {
            null => "null",
            _ when given.GetType() == place.PlainType => JsonSerializer.Serialize(given, contract),
            string literal => isComposite ? literal : JsonValue.Create(literal).ToJsonString(),
            _ => Convert.ToString(given, CultureInfo.InvariantCulture)!,
        };
        var node = JsonNode.Parse(text);
        layout.Complete(node);
        var bytes = RowText.BytesOf(node);
        if (layout.FirstMismatchIn(bytes, allowsUnknown: false) is { } mismatch)
        {
            throw new JsonException($"{mismatch}.");
        }
        return JsonSerializer.Serialize(JsonSerializer.Deserialize(bytes, contract), contract);
    }

    private static string TextOf(byte[] json) => Encoding.UTF8.GetString(json);
}
