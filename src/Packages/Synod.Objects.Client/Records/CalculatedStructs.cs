using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Synod.Objects.Client.Collections;
using Synod.Objects.Client.Sessions;
using Synod.Primitives.Json;

namespace Synod.Objects.Client.Records;

/// <summary>Keeps the <see cref="ShadowedValues"/> of structs. A class keeps its own as unknown properties.</summary>
internal static class CalculatedStructs
{
    /// <param name="changes">The changed objects of a transaction, whose JSON gets the values.</param>
    /// <exception cref="ObjectStoreException">A value cannot be kept.</exception>
    public static void KeepIn(List<(Tracked Object, byte[] Json, IReadOnlyList<Tracked> References)> changes)
    {
        if (!changes.Exists(static change => change.Object.StoredReferences is { } read && MayShadow(read)))
        {
            return;
        }
        Dictionary<Tracked, int> numbers = [];
        List<SkippedValue> stored =
        [
            .. changes.Select(static change => change.Object).Where(static each => each.Stored is not null)
                .SelectMany(each => StoredIn(each, each.Stored!, each.StoredReferences!, numbers)),
        ];
        if (!stored.Exists(static each => each.IsShadowed))
        {
            return;
        }
        var written = changes.ConvertAll(
            change => ForComparing(change.References, numbers).Use(() => ValuesIn(change.Object, change.Json)));
        ShadowedValues.Keep(stored, written.SelectMany(static each => each));
        for (var i = 0; i < changes.Count; i++)
        {
            if (written[i].Find(static each => each.IsShadowed)?.Owner.Place.Node.Root is { } json)
            {
                changes[i] = changes[i] with { Json = ObjectJson.Replace(changes[i].Json, json) };
            }
        }
    }

    /// <summary>Whether a record of an object has a shadowed value.</summary>
    public static bool AreShadowedIn(Tracked owner, ObjectRecord record, ReferenceList read) =>
        MayShadow(read) && StoredIn(owner, record, read, []).Exists(static each => each.IsShadowed);

    private static bool MayShadow(ReferenceList read) => read.HasOtherForm || read.Unread.Any();

    /// <summary>The parts are read again. Their unknown properties must not count as those of the record.</summary>
    private static ReferenceList ForComparing(IEnumerable<Tracked> references, Dictionary<Tracked, int> numbers) =>
        new(references, static each => each) { SharedNumbers = numbers };

    private static List<SkippedValue> StoredIn(
        Tracked owner, ObjectRecord record, ReferenceList read, Dictionary<Tracked, int> numbers) =>
        ForComparing(read.All, numbers).Use(() =>
        {
            var values = ValuesIn(owner, record.Json.Span);
            values.ForEach(each => each.IsShadowed = MayBeData(each.Owner.Place, each.Property, read) && each.Differs);
            return values;
        });

    /// <summary>The number of a reference differs at each write, so it can be neither compared nor kept.</summary>
    private static bool MayBeData(JsonPlace place, JsonPropertyInfo property, ReferenceList read)
    {
        if (place.StoredNameOf(property) is not { } name)
        {
            return false;
        }
        if (!read.Unread.Any() || IsUncertainMark(place.Node[name])
            || TargetsOf(place.Node[name].Deserialize(property.PropertyType, property.Options)) is not [_, ..] stored)
        {
            return true;
        }
        if (!stored.SequenceEqual(TargetsOf(property.Get!(place.Read()))))
        {
            throw ShadowedValues.Refusal(
                $"The stored {name} has other references than {place.Contract.Type} calculates.");
        }
        return false;

        IReadOnlyList<Tracked> TargetsOf(object? value)
        {
            var found = new ReferenceList([], static each => each) { IsWritten = true };
            found.Use(() => JsonSerializer.Serialize(value, property.PropertyType, property.Options));
            return found.All;
        }
    }

    private static List<SkippedValue> ValuesIn(Tracked owner, ReadOnlySpan<byte> record)
    {
        var type = ObjectJson.ContractOf(owner.Value!.GetType());
        var json = JsonNode.Parse(record)!;
        var values = CalculatingObject.ValuesIn(owner, ObjectJson.PartsOf(type, json));
        // A converter hides the values in the node of a map. Each is like a row with a key.
        if (type.GenericTypeArguments is [_, { IsGenericType: true, GenericTypeArguments: [var item] } wrapper]
            && wrapper.GetGenericTypeDefinition() == typeof(StoredValue<>))
        {
            foreach (var (key, value) in json["k"]!.AsArray().Zip(json["v"]!.AsArray()))
            {
                var entry = (owner, key!.ToJsonString());
                values.AddRange(CalculatingObject.ValuesIn(entry, ObjectJson.PartsOf(item, value)));
            }
        }
        return values;
    }

    /// <summary>Records of format 8 can have <c>["$uncertain",[107]]</c> for values without a certain owner.</summary>
    private static bool IsUncertainMark(JsonNode? json) =>
        json is JsonArray and [JsonValue tag, JsonArray] && tag.ToString() == "$uncertain";
}
