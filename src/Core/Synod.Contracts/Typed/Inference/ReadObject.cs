using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace Synod.Contracts.Typed;

/// <summary>A value that a copy can share with its source. Without a property, it is only the type.</summary>
internal readonly record struct Trait(Type Type, string? Property = null, string? Json = null)
{
    public static IEnumerable<Trait> ValuesOf(JsonObject json, JsonTypeInfo contract) => contract.Properties
        .Select(property => new Trait(contract.Type, property.Name, json[property.Name]?.ToJsonString()));

    public static IEnumerable<Trait> AllOf(JsonObject json, JsonTypeInfo contract) =>
        ValuesOf(json, contract).Prepend(new(contract.Type));
}

/// <summary>An object of a row as it was before the command, with the properties that its type lacks.</summary>
internal sealed class ReadObject(RowKey key, JsonObject json, JsonTypeInfo contract, JsonObject members)
{
    private readonly JsonArray? _list = OuterListOf(json);

    public RowKey Key => key;

    public JsonObject Json { get; } = json;

    public string Path { get; } = json.GetPath();

    /// <summary>Its <see cref="JsonPlace.Path"/>, if it has unknown properties.</summary>
    public string? Pattern { get; init; }

    public JsonTypeInfo Contract => contract;

    public JsonObject Members => members;

    /// <summary>See <see cref="JsonPart.Texts"/>. Null if the command has no instance that is known to be it.</summary>
    public string?[]? Texts { get; init; }

    /// <summary>Whether its collection does not show which instance it has become.</summary>
    public bool IsHidden { get; init; }

    /// <summary>What a copy of it can have. The command cannot copy an object that it has not read.</summary>
    public List<Trait> Traits => field ??= Texts is null && !IsHidden ? [] : [.. Trait.AllOf(Json, contract)];

    /// <summary>Whether an heir gets the same from both. Null is the origin of a new object.</summary>
    public bool HasMembersOf(ReadObject? other) =>
        other is null ? members.Count == 0 : JsonNode.DeepEquals(members, other.Members);

    /// <summary>
    /// Whether the object in its place may be another thing, such as a new address. A row is identified by its key, and
    /// an object without texts by its place.
    /// </summary>
    public bool IsUnlike(JsonPart part) => Json.Parent is not null
        && Texts?.Any(static text => text is not null) != false && !JsonNode.DeepEquals(Json, part.Json);

    /// <summary>An index identifies an item only if the list is unchanged, or has only grown.</summary>
    public bool HasPlaceOf(JsonPart part) => _list is null
        || (OuterListOf(part.Json) is { } now && now.Count >= _list.Count
            && _list.Zip(now).All(static pair => JsonNode.DeepEquals(pair.First, pair.Second)));

    public bool SharesTextWith(JsonPart part) => Texts is not null && part.Contract.Type == contract.Type
        && Texts.Zip(part.Texts).Any(static pair => pair.First != null && ReferenceEquals(pair.First, pair.Second));

    public StateFormatException Uncertain(Exception? cause = null) => new(
        $"{key} has {Path}.{members.First().Key}, which this version of {contract.Type.Name} lacks. "
        + "The command copies or replaces that object, and it is not certain where the property belongs. "
        + RemedyFor(members.First().Key), cause);

    private string RemedyFor(string name) => PropertyRemoval.IsHidden(name)
        ? "The command works when all members of the cluster have that RowUpgrade.Remove."
        : "Run it on the newer version of the application, or read, remove and add in separate commands. If you have "
            + $"deleted the property, add {RowUpgrade.RemoverOf($"{Pattern}.{name}")} to its table.";

    private static JsonArray? OuterListOf(JsonNode node) =>
        node.Parent is { } parent ? OuterListOf(parent) ?? parent as JsonArray : null;
}
