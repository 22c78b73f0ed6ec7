using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace Synod.Contracts.Typed;

/// <summary>An object with calculated properties, before or after a change. See <see cref="ShadowedValues"/>.</summary>
internal sealed class CalculatingObject
{
    private readonly JsonPlace _place;

    /// <summary>The JSON of each shadowed value; null for one that its writer has omitted.</summary>
    private List<(string Name, string? Json)> _shadowed = [];

    private CalculatingObject(object row, JsonPlace place, JsonNode written)
    {
        _place = place;
        Place = (row, place.Node.GetPath(), place.Contract.Type);
        // Only what the type reads identifies an object, because a clock can change a calculation.
        foreach (var part in JsonPlace.AllOf(written, place.Declared))
        {
            if (part is { Contract.Kind: JsonTypeInfoKind.Object, Node: JsonObject members })
            {
                var read = part.Contract.Properties.Except(CalculatedIn(part)).Select(static each => each.Name);
                members.Select(static member => member.Key).Except(read).ToList().ForEach(name => members.Remove(name));
            }
        }
        Content = (Place.Type, written.ToJsonString());
        Values = [.. written.AsObject().Select(member => (Place.Type, member.Key, member.Value?.ToJsonString()))];
    }

    public (object Row, string Path, Type Type) Place { get; }

    /// <summary>All that it stores.</summary>
    public (Type Type, string Json) Content { get; }

    /// <summary>The same, by property.</summary>
    public List<(Type Type, string Name, string? Json)> Values { get; }

    public bool IsInList => HasListAround(_place.Node);

    /// <summary>The name of its first shadowed value; null if it has none.</summary>
    public string? ShadowedName => _shadowed.FirstOrDefault().Name;

    /// <param name="row">Identifies the row.</param>
    /// <param name="places">The parts of its stored JSON.</param>
    /// <param name="mayBeData">Whether an earlier version can have stored a property that is calculated now.</param>
    public static IEnumerable<CalculatingObject> StoredIn(
        object row, IEnumerable<JsonPlace> places, Func<JsonPlace, JsonPropertyInfo, bool> mayBeData)
    {
        foreach (var place in places.Where(static each => Calculates(each) && each.CanBeReadAlone))
        {
            var written = place.Rewrite()!;
            List<(string, string?)> shadowed =
            [
                .. from property in CalculatedIn(place)
                   let name = place.StoredNameOf(property)
                   let value = name is null ? null : place.Node[name]
                   where mayBeData(place, property) && !JsonNode.DeepEquals(value, written[property.Name])
                   select (property.Name, name is null ? null : value?.ToJsonString() ?? "null"),
            ];
            yield return new(row, place, written) { _shadowed = shadowed };
        }
    }

    public static IEnumerable<CalculatingObject> WrittenIn(object row, IEnumerable<JsonPlace> places) =>
        places.Where(Calculates).Select(place => new CalculatingObject(row, place, place.Node.DeepClone()));

    public bool ShadowsLike(CalculatingObject other) => _shadowed.SequenceEqual(other._shadowed);

    /// <summary>Puts its shadowed values into the JSON of a written object.</summary>
    public void PassTo(CalculatingObject heir)
    {
        heir._shadowed = _shadowed;
        foreach (var (name, json) in _shadowed)
        {
            if (json is null)
            {
                heir._place.Node.AsObject().Remove(name);
            }
            else
            {
                heir._place.Node[name] = JsonNode.Parse(json);
            }
        }
    }

    private static bool Calculates(JsonPlace place) => place.Node is JsonObject && CalculatedIn(place).Count > 0;

    private static List<JsonPropertyInfo> CalculatedIn(JsonPlace place) =>
    [
        .. place.Contract.Properties.Where(
            each => each is { Get: not null, IsExtensionData: false } && !JsonPlace.IsRead(each, place.Contract)),
    ];

    private static bool HasListAround(JsonNode node) =>
        node.Parent is { } parent && (parent is JsonArray || HasListAround(parent));
}
