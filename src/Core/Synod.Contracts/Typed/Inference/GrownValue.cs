using System.Collections;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Synod.Contracts.Typed;

/// <summary>
/// Recognizes the usual old row: the type writes all of it again, and only adds properties with their defaults. Such a
/// row needs no further check. Any other row goes to <see cref="ChangedProperties"/>, which is much slower.
/// </summary>
internal sealed class GrownValue(JsonSerializerOptions options, IWriters? writers)
{
    /// <summary>A type inside itself has other paths, and is left to the slow check.</summary>
    private readonly Stack<Type> _outer = [];
    private bool _wasCompleted;
    private bool _isSecondPass;

    /// <summary>Gives new <c>init</c> properties their initial values.</summary>
    /// <param name="value">What the serializer has read.</param>
    /// <param name="type">Its declared type.</param>
    /// <param name="stored">The JSON that it was read from.</param>
    /// <param name="written">The JSON that it writes.</param>
    /// <returns>False if the value must be discarded.</returns>
    public bool TryComplete(object? value, Type type, byte[] stored, byte[] written)
    {
        using var before = JsonDocument.Parse(stored);
        using var after = JsonDocument.Parse(written);
        var hasGrown = HasGrown(before.RootElement, after.RootElement, value, type, "$");
        if (!hasGrown || !_wasCompleted)
        {
            return hasGrown;
        }
        // Other properties can depend on the completed ones, and a setter of a struct has changed only a copy.
        _isSecondPass = true;
        using var again = JsonSerializer.SerializeToDocument(value, options.GetTypeInfo(type));
        return HasGrown(before.RootElement, again.RootElement, value, type, "$");
    }

    private static bool AreEqual(JsonElement one, JsonElement other) =>
        JsonMarshal.GetRawUtf8Value(one).SequenceEqual(JsonMarshal.GetRawUtf8Value(other));

    private bool HasGrown(JsonElement stored, JsonElement written, object? value, Type type, string path)
    {
        if (value is null || stored.ValueKind != written.ValueKind || _outer.Contains(type))
        {
            return false;
        }
        _outer.Push(type);
        var hasGrown = options.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type) switch
        {
            { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null } contract =>
                HasObjectGrown(stored, written, value, contract, path),
            { Kind: JsonTypeInfoKind.Enumerable, ElementType: { } item } when value is IList items =>
                stored.ValueKind == JsonValueKind.Array && stored.GetArrayLength() == items.Count
                && stored.EnumerateArray().Zip(written.EnumerateArray(), items.Cast<object?>()).All(each =>
                    AreEqual(each.First, each.Second)
                    || HasGrown(each.First, each.Second, each.Third, item, path + "[]")),
            _ => false,
        };
        _outer.Pop();
        return hasGrown;
    }

    private bool HasObjectGrown(JsonElement stored, JsonElement written, object value, JsonTypeInfo owner, string path)
    {
        var rest = stored.EnumerateObject();
        var hasNext = rest.MoveNext();
        foreach (var member in written.EnumerateObject())
        {
            var isStored = hasNext && rest.Current.NameEquals(JsonMarshal.GetRawUtf8PropertyName(member));
            if (!(isStored && AreEqual(rest.Current.Value, member.Value))
                && !HasMemberGrown(isStored ? rest.Current.Value : null, member, value, owner, path))
            {
                return false;
            }
            if (isStored)
            {
                hasNext = rest.MoveNext();
            }
        }
        return !hasNext;
    }

    private bool HasMemberGrown(JsonElement? stored, JsonProperty member, object value, JsonTypeInfo owner, string path)
    {
        var name = member.Name;
        if (owner.Properties.FirstOrDefault(each => each.Name == name) is not { CustomConverter: null } property)
        {
            return false;
        }
        var model = PropertyModel.Of(property, owner);
        return stored is { } inner
            ? model.Role == PropertyRole.Stored
                && HasGrown(inner, member.Value, property.Get!(value), property.PropertyType, $"{path}.{name}")
            : writers?.Omit($"{path}.{name}") != true && TryGiveDefault(model, value);
    }

    private bool TryGiveDefault(PropertyModel model, object value)
    {
        if (model.Role == PropertyRole.Calculated)
        {
            return true;
        }
        var get = model.Property.Get!;
        if (!model.IsInit || _isSecondPass)
        {
            return IsDefault(model, get(value));
        }
        var initial = get(AbsentValue.Initialized(value, model.Owner));
        if (Equals(initial, get(value)))
        {
            return IsDefault(model, initial);
        }
        if (model.Setter is null)
        {
            return false;
        }
        model.Set(value, initial);
        _wasCompleted = true;
        return IsDefault(model, initial);
    }

    private bool IsDefault(PropertyModel model, object? value)
    {
        var type = model.Property.PropertyType;
        return model.Absent.Json is { } json
            ? json.AsSpan().SequenceEqual(JsonSerializer.SerializeToUtf8Bytes(value, options.GetTypeInfo(type)))
            : model.Absent.Kind == Absence.Zero && Equals(value, AbsentValue.ZeroOf(type));
    }
}
