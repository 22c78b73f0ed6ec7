using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Synod.Contracts.Typed;

/// <summary>Reads the rows and kept answers of a state without the contract.</summary>
internal sealed class InferredJson(StateJson plain, StoredJson stored, JsonSerializerOptions options)
{
    /// <summary>
    /// They also write the nulls for which <see cref="PropertyModel.HidesNull"/> is true. They read other
    /// properties without an exception, which would cost more than the comparison that follows.
    /// </summary>
    private readonly JsonSerializerOptions _withNulls = new(options)
    {
        TypeInfoResolver = options.TypeInfoResolver!.WithAddedModifier(ShowNulls),
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Skip,
        RespectRequiredConstructorParameters = false,
    };

    /// <param name="row">The row.</param>
    /// <param name="type">The present type.</param>
    /// <param name="upgrades">All upgrades of its table.</param>
    /// <param name="what">Names the row in an error.</param>
    /// <param name="remedy">Ends that error.</param>
    /// <param name="writers">The versions that can have written the row; null for the own one.</param>
    /// <exception cref="StateFormatException">The type would read another value than the stored one.</exception>
    public ReadValue Read(
        Row row, Type type, Func<JsonNode, JsonNode>[] upgrades, object what, string remedy,
        IWriters? writers = null)
    {
        var isPresent = row.Upgrades == upgrades.Length;
        if (isPresent && JsonPlace.IsExact(type))
        {
            return new(plain.Read(row.Json, type, what, remedy), []);
        }
        if (isPresent && writers?.AreAmbiguous != true && TryReadQuickly(row.Json, type, writers, out var unchanged))
        {
            return new(unchanged, stored.EnumsOf(row.Json, type, row.Upgrades));
        }
        var upgraded = new UpgradedJson(stored.Parse(row.Json), row.Upgrades, upgrades, stored.HasEnums(type));
        var places = JsonPlace.AllOf(upgraded.Node, plain.ContractOf(type));
        List<UnknownMembers>? unknown = null;
        byte[] json;
        try
        {
            var isChanged = !isPresent;
            foreach (var place in places)
            {
                var count = (place.Node as JsonObject)?.Count;
                if (UnknownMembers.TakeDataFrom(place, writers) is { } taken)
                {
                    (unknown ??= []).Add(
                        taken.RenameProblem(writers) is { } problem ? throw new JsonException(problem) : taken);
                }
                isChanged |= (place.Node as JsonObject)?.Count != count;
                NarrowedTypes.Check(place);
                isChanged |= ChangedProperties.Adapt(place, writers, unknown);
            }
            json = isChanged ? RowText.BytesOf(upgraded.Node) : row.Json;
        }
        catch (Exception e) when (e is JsonException or NotSupportedException or ArgumentException)
        {
            throw StateJson.Unreadable(type, what, remedy, e);
        }
        return new(plain.Read(json, type, what, remedy), StoredEnum.AllOf(places, upgraded.UpgradesOf), unknown);
    }

    /// <summary>What the type lacks of a row that is replaced without a read. The rest need not be readable.</summary>
    public List<UnknownMembers> UnknownIn(
        Row row, Type type, Func<JsonNode, JsonNode>[] upgrades, IWriters writers)
    {
        if (JsonPlace.IsExact(type)
            || (row.Upgrades == upgrades.Length && TryReadQuickly(row.Json, type, writers, out _)))
        {
            return [];
        }
        var upgraded = new UpgradedJson(stored.Parse(row.Json), row.Upgrades, upgrades, hasEnums: false);
        return
        [
            .. JsonPlace.AllOf(upgraded.Node, plain.ContractOf(type))
                .Select(place => UnknownMembers.TakeDataFrom(place, writers))
                .OfType<UnknownMembers>().Where(taken => taken.RenameProblem(writers) is null),
        ];
    }

    public byte[] WriteWithNulls(object? value, Type type) =>
        JsonSerializer.SerializeToUtf8Bytes(value, _withNulls.GetTypeInfo(type));

    /// <summary>Returns the JSON to store. It has an omitted null if an initializer would replace that.</summary>
    /// <exception cref="StateFormatException">The value does not survive JSON.</exception>
    public byte[] Verified(object? value, byte[] json, Type type)
    {
        plain.Verified(json, type);
        var withNulls = WriteWithNulls(value, type);
        return withNulls.Length == json.Length || json.AsSpan().SequenceEqual(
            plain.Write(Read(new(json, 0), type, [], "its own JSON", "").Value, type)) ? json : withNulls;
    }

    /// <summary>Whether a value has this JSON, in any order of its dictionaries.</summary>
    public bool IsSame(object? value, byte[] json, Type type) =>
        JsonNode.DeepEquals(stored.Parse(Verified(value, plain.Write(value, type), type)), stored.Parse(json));

    /// <summary>Whether the type writes exactly the JSON that it has read.</summary>
    public bool GivesAgain(byte[] json, Type type) =>
        TryReadQuickly(json, type, null, out var value) && WriteWithNulls(value, type).AsSpan().SequenceEqual(json);

    private static void ShowNulls(JsonTypeInfo contract)
    {
        foreach (var model in PropertyModel.AllOf(contract).Where(static each => each.HidesNull))
        {
            model.Property.ShouldSerialize = static (_, _) => true;
        }
    }

    /// <summary>A value that gives the stored JSON again has lost nothing. This saves the slow comparison.</summary>
    private bool TryReadQuickly(byte[] json, Type type, IWriters? writers, out object? value)
    {
        try
        {
            value = JsonSerializer.Deserialize(json, _withNulls.GetTypeInfo(type));
            var written = WriteWithNulls(value, type);
            return written.AsSpan().SequenceEqual(json) || (written.Length > json.Length
                && new GrownValue(_withNulls, writers).TryComplete(value, type, json, written));
        }
#pragma warning disable CA1031 // An accessor can fail at an absent property. The comparison adds it, or throws.
        catch (Exception)
#pragma warning restore CA1031
        {
            value = null;
            return false;
        }
    }
}
