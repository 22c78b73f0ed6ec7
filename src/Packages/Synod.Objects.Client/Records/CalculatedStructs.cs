using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Synod.Contracts.Typed;
using Synod.Objects.Client.Collections;
using Synod.Objects.Client.Sessions;

namespace Synod.Objects.Client.Records;

/// <summary>Keeps the <see cref="ShadowedValues"/> of structs. A class keeps its own as unknown properties.</summary>
internal static class CalculatedStructs
{
    /// <param name="changes">The changed objects of a transaction, whose JSON gets the values.</param>
    /// <exception cref="ObjectStoreException">A value cannot be kept.</exception>
    public static void KeepIn(List<(Tracked Object, byte[] Json, IReadOnlyList<Tracked> References)> changes)
    {
        if (!changes.Exists(static change => change.Object.StoredReferences is { } read
            && (read.HasOtherForm || read.Unread.Any())))
        {
            return;
        }
        var stored = changes.SelectMany(static change => StoredIn(change.Object)).ToList();
        if (stored.TrueForAll(static each => each.ShadowedName is null))
        {
            return;
        }
        var nodes = changes.ConvertAll(static change => JsonNode.Parse(change.Json)!);
        var written = changes.SelectMany(
            (change, i) => CalculatingObject.WrittenIn(change.Object, StructsIn(change.Object, nodes[i])));
        var heirs = new ShadowedValues(stored, [.. written]).Keep([], Refusal);
        for (var i = 0; i < changes.Count; i++)
        {
            if (heirs.Contains(changes[i].Object))
            {
                changes[i] = changes[i] with { Json = ObjectJson.Replace(changes[i].Json, nodes[i]) };
            }
        }
    }

    private static List<CalculatingObject> StoredIn(Tracked changed)
    {
        if (changed is not { Stored: { } stored, StoredReferences: { } read })
        {
            return [];
        }
        var places = StructsIn(changed, JsonNode.Parse(stored.Json.Span));
        // The parts are read again. Their unknown properties must not count as those of the record.
        return new ReferenceList(read.All, static each => each)
            .Use(() => CalculatingObject.StoredIn(changed, places, (at, each) => MayBeData(at, each, read)).ToList());
    }

    /// <summary>The number of a reference differs at each write, so it can be neither compared nor kept.</summary>
    private static bool MayBeData(JsonPlace place, JsonPropertyInfo property, ReferenceList read)
    {
        if (place.StoredNameOf(property) is not { } name)
        {
            return false;
        }
        if (!read.Unread.Any()
            || TargetsOf(place.Node[name].Deserialize(property.PropertyType, property.Options)) is not [_, ..] stored)
        {
            return true;
        }
        if (!stored.SequenceEqual(TargetsOf(property.Get!(place.Read()))))
        {
            throw Refusal($"The stored {name} has other references than {place.Contract.Type} calculates.");
        }
        return false;

        IReadOnlyList<Tracked> TargetsOf(object? value)
        {
            var found = new ReferenceList([], static each => each) { IsWritten = true };
            found.Use(() => JsonSerializer.Serialize(value, property.PropertyType, property.Options));
            return found.All;
        }
    }

    private static IEnumerable<JsonPlace> StructsIn(Tracked owner, JsonNode? json) =>
        PartsOf(ObjectJson.ContractOf(owner.Value!.GetType()), json)
            .Where(static place => place.Contract.Type.IsValueType);

    /// <summary>Also the values of stored collections, which a converter hides.</summary>
    private static IEnumerable<JsonPlace> PartsOf(Type type, JsonNode? json) =>
        ObjectJson.PartsOf(type, json).SelectMany(static place =>
            place is { Contract.ElementType: { IsGenericType: true } item, Node: JsonArray items }
            && item.GetGenericTypeDefinition() == typeof(StoredValue<>)
                ? items.SelectMany(value => PartsOf(item.GenericTypeArguments[0], value))
                : [place]);

    private static ObjectStoreException Refusal(string reason) =>
        new($"{reason} Give the property a setter to keep its values, or [JsonIgnore] to remove them.");
}
