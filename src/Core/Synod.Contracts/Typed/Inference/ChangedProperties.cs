using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Synod.Contracts.Typed;

/// <summary>Handles the properties that a type has gained since a value was stored, or would write otherwise.</summary>
internal static class ChangedProperties
{
    private const int ComparisonsMax = 3;

    /// <summary>They read a part without its property, which can have numbers in quotes.</summary>
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> s_lenient = [];

    /// <summary>Checks one part of a stored value, and adds the initial values of new properties to it.</summary>
    /// <returns>Whether the part was changed.</returns>
    /// <exception cref="JsonException">The type would read another value.</exception>
    public static bool Adapt(JsonPlace place, IWriters? writers, List<UnknownMembers>? unknown)
    {
        if (place is { Contract.Kind: JsonTypeInfoKind.Enumerable, Node: JsonArray items, CanBeReadAlone: true })
        {
            CheckOrder(place, items, writers);
        }
        if (place is { Contract.KeyType: { } key, Node: JsonObject entries, CanBeReadAlone: true }
            && key != typeof(string) && key != typeof(DateTime) && writers?.HavePlainKeys(place.Path) == true)
        {
            CheckKeys(place, entries);
        }
        if (place is not { Contract.Kind: JsonTypeInfoKind.Object, Node: JsonObject members, CanBeReadAlone: true })
        {
            return false;
        }
        var count = members.Count;
        var isPresent = PropertyModel.AllOf(place.Contract).ToLookup(each => place.StoredNameOf(each.Property) != null);
        RefuseMarks(place, isPresent[true]);
        foreach (var model in isPresent[false].Where(static each => each.IsNullIfAbsent))
        {
            members.Add(model.Property.Name, null);
        }
        foreach (var model in isPresent[false])
        {
            AddInitialValue(place, model, writers);
        }
        CheckStoredValues(place, isPresent[true], writers, unknown);
        return members.Count > count;
    }

    private static void AddInitialValue(JsonPlace place, PropertyModel model, IWriters? writers)
    {
        var path = $"{place.Path}.{model.Property.Name}";
        var absent = model.IsNullIfAbsent
            ? new(Absence.Zero)
            : AbsentValue.Of(model, () => AbsentValue.Initialized(place.Read(), place.Contract));
        if (absent.Kind == Absence.Refused)
        {
            throw new JsonException($"{path} is absent, and {absent.Problem}.");
        }
        if (writers?.Omit(path) == true && (absent.Kind == Absence.Initial || writers.OmitOtherZero(path)))
        {
            throw new JsonException(
                $"{path} is absent, which means null or 0 in a version that omits those, but its default differs.");
        }
        if (model.Role == PropertyRole.Calculated && writers?.Omit(path) == true
            && !Equals(model.Property.Get!(place.Read()), AbsentValue.ZeroOf(model.Property.PropertyType)))
        {
            throw new JsonException($"{path} is stored as null or 0, but {ReasonOf(model.Role)}.");
        }
        if (absent.Json is { } json && model.IsInit)
        {
            place.Node[model.Property.Name] = JsonNode.Parse(json);
        }
    }

    /// <summary>The type must write each stored value as it was. Otherwise the next change would destroy it.</summary>
    private static void CheckStoredValues(
        JsonPlace place, IEnumerable<PropertyModel> present, IWriters? writers, List<UnknownMembers>? unknown)
    {
        JsonNode? written = null;
        foreach (var model in present)
        {
            var name = place.StoredNameOf(model.Property)!;
            if (writers is { AreAmbiguous: true } && model.Role != PropertyRole.Stored
                && writers.Store($"{place.Path}.{name}") && writers.HaveOtherEnumWithin($"{place.Path}.{name}"))
            {
                throw new JsonException($"{place.Path}.{name} has a stored enum, but {ReasonOf(model.Role)}.");
            }
            if ((!model.IsCalculated || writers?.Store($"{place.Path}.{name}") == true)
                && !JsonNode.DeepEquals(place.Node[name], (written ??= place.Rewrite()!)[model.Property.Name])
                && !(writers?.AreDescribed != true && IsConverted(place, model, name))
                && !IsOnlySpelledOtherwise(place, model, place.Node[name])
                && !IsUpdatedByGetter(place, model, name, writers))
            {
                RequireVarying(place, model, name, writers);
                RefuseUnknownWithin(place.Node[name], unknown);
            }
        }
    }

    /// <summary>A <see cref="VaryingProperty"/> may replace its value, unless the shapes show an edit.</summary>
    private static void RequireVarying(JsonPlace place, PropertyModel model, string name, IWriters? writers)
    {
        var path = $"{place.Path}.{name}";
        var isEdited = model.IsCalculated || (model.HasOwnGetter && writers?.HavePlainGetter(path) == true);
        // A native application cannot read its code, so each getter of its own can be one that varies.
        var mayVary = (model.HasOwnGetter && !RuntimeFeature.IsDynamicCodeSupported)
            || VaryingProperty.MayReplace(model.Property, model.Owner, place.Node[name]);
        if (isEdited || model.Role != PropertyRole.Stored || !mayVary)
        {
            throw new JsonException($"{path} has a stored value, but {ReasonOf(model.Role)}.");
        }
    }

    /// <summary>Objects are found by their places, so a pruned list would give these to other items.</summary>
    private static void RefuseUnknownWithin(JsonNode? replaced, List<UnknownMembers>? unknown)
    {
        if (unknown?.Find(each => IsWithin(each.Place.Node)) is { } lost)
        {
            throw new JsonException(
                $"{lost.Place.Path} has the unknown property {lost.Members.First().Key}, which an accessor can drop.");
        }

        bool IsWithin(JsonNode? part) => part is not null && (part == replaced || IsWithin(part.Parent));
    }

    /// <summary>
    /// The releases up to 0.3.0 let a setter convert a stored value: to lower case, from empty to a default, or into
    /// another property. A setter that has no effect, or that changes an amount, loses the value.
    /// </summary>
    private static bool IsConverted(JsonPlace place, PropertyModel model, string name)
    {
        if (model is not ({ Role: PropertyRole.Stored } or { Role: PropertyRole.SetOnly, HasField: false }))
        {
            return false;
        }
        if (place.Node[name] is not { } stored || stored.ToString().Trim() is "" or "0" or "[]")
        {
            return true;
        }
        var isAmount = model.Role == PropertyRole.Stored && stored.GetValueKind() == JsonValueKind.Number;
        return !isAmount && !place.ReadsAlikeWith(name, null);
    }

    /// <summary>
    /// A getter can show a status that depends on the date, such as "expired". If the writers had such a getter too,
    /// the stored status is only its earlier result. Numbers and texts never count as a status.
    /// </summary>
    private static bool IsUpdatedByGetter(JsonPlace place, PropertyModel model, string name, IWriters? writers)
    {
        var type = Nullable.GetUnderlyingType(model.Property.PropertyType) ?? model.Property.PropertyType;
        var isStatus = type.IsEnum || type == typeof(bool);
        if (!isStatus || model is not { Role: PropertyRole.Stored, HasOwnGetter: true, Field: { } field }
            || writers?.HavePlainGetter($"{place.Path}.{name}") == true)
        {
            return false;
        }
        var stored = place.Node[name].Deserialize(LenientOptionsOf(place).GetTypeInfo(model.Property.PropertyType));
        return Equals(stored, field.GetValue(place.Read()));
    }

    private static void RefuseMarks(JsonPlace place, IEnumerable<PropertyModel> present)
    {
        var read = present.Where(static each => each.Role != PropertyRole.Calculated && !each.HasEmptySetter);
        foreach (var model in read)
        {
            if (place.Node[place.StoredNameOf(model.Property)!] is { } value && UncertainMark.Is(value))
            {
                throw new JsonException(
                    $"{value.GetPath()} is uncertain: {value[1]!.ToJsonString()} may belong to another object. A "
                    + "version that does not read the property has changed it. Write its value with synod rows put.");
            }
        }
    }

    /// <summary>An omitted 0, a second name of an enum, or an inner object with a new property is no loss.</summary>
    private static bool IsOnlySpelledOtherwise(JsonPlace place, PropertyModel model, JsonNode? stored)
    {
        var property = model.Property;
        if (model.Role != PropertyRole.Stored)
        {
            return false;
        }
        // A converter defines the meaning of its JSON itself.
        if (property.CustomConverter is not null
            || !LenientOptionsOf(place).TryGetTypeInfo(property.PropertyType, out var contract))
        {
            return true;
        }
        // An inner object can read a clock, which can tick between the two sides of a comparison.
        return Enumerable.Range(0, ComparisonsMax).Any(_ => JsonNode.DeepEquals(
            Rewrite(stored, contract), JsonSerializer.SerializeToNode(property.Get!(place.Read()), contract)));
    }

    private static void CheckOrder(JsonPlace place, JsonArray items, IWriters? writers)
    {
        if (TypeShapes.OrderOf(place.Contract.Type) is not { } order)
        {
            return;
        }
        var options = LenientOptionsOf(place);
        var item = options.GetTypeInfo(place.Contract.ElementType!);
        if (Rewrite(items, options.GetTypeInfo(place.Contract.Type)) is not JsonArray written)
        {
            return;
        }
        if (written.Count < items.Count || (writers?.KeepOrder(place.Path) == true
            && !items.Zip(written).All(pair => JsonNode.DeepEquals(Rewrite(pair.First, item), pair.Second))))
        {
            throw new JsonException($"{place.Path} is stored as a list, which a {order} would change.");
        }
    }

    /// <summary>An enum reads the key 0 as its first member, and would write the name of that.</summary>
    private static void CheckKeys(JsonPlace place, JsonObject entries)
    {
        var written = Rewrite(entries, LenientOptionsOf(place).GetTypeInfo(place.Contract.Type))!.AsObject();
        if (entries.FirstOrDefault(entry => !written.ContainsKey(entry.Key)).Key is { } lost)
        {
            throw new JsonException($"{place.Path} has the key {lost}, which this version would change.");
        }
    }

    private static JsonNode? Rewrite(JsonNode? stored, JsonTypeInfo contract) =>
        JsonSerializer.SerializeToNode(stored.Deserialize(contract), contract);

    private static JsonSerializerOptions LenientOptionsOf(JsonPlace place) =>
        s_lenient.GetValue(place.Contract.Options, static options =>
        {
            JsonSerializerOptions lenient = new(options)
            {
                NumberHandling =
                    JsonNumberHandling.AllowReadingFromString | JsonNumberHandling.AllowNamedFloatingPointLiterals,
            };
            lenient.MakeReadOnly(); // Otherwise they would create a contract at each call.
            return lenient;
        });

    private static string ReasonOf(PropertyRole role) => role switch
    {
        PropertyRole.Calculated => "this version calculates the property. Give the calculated one another name, "
            + "or give up the stored values with RowUpgrade.Remove",
        PropertyRole.GetOnly => "no setter for it",
        PropertyRole.Stored => "its accessors or the constructor would change it",
        _ => "this version would not write it again",
    };
}
