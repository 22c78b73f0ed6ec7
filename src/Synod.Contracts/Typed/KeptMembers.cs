using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;

namespace Synod.Contracts.Typed;

/// <summary>
/// Gives the <see cref="UnknownMembers"/> that one command has read to the objects that it writes. The heir of an
/// object is that object wherever it has moved; or the one in its place; or its only copy by <c>with</c>. The command
/// fails if an object has no heir although a new one of its type appears, because that could be either. It also
/// fails if the place and a copy lead to different heirs, if an object has a second copy, if an inner object has
/// nothing in common with the one in its place, and if a value moves from one object without a copy to another.
/// </summary>
internal sealed class KeptMembers(StateJson json)
{
    private readonly List<Origin> _origins = [];
    private readonly ConditionalWeakTable<object, Origin> _byObject = [];

    /// <summary>Notes a row before the command can change it.</summary>
    /// <param name="key">Its key.</param>
    /// <param name="type">The type of its table.</param>
    /// <param name="value">Its value; null if the command replaces the row without a read.</param>
    /// <param name="unknown">What the type lacks.</param>
    public void Note(RowKey key, Type type, object? value, List<UnknownMembers> unknown)
    {
        SortedList<string, UnknownMembers> rest = new(StringComparer.Ordinal);
        unknown.ForEach(each => rest.Add(each.Place.Node.GetPath(), each));
        foreach (var part in value is null ? [] : PartsOf(value, json.Stored.Parse(json.Write(value, type)), type))
        {
            var own = rest.GetValueOrDefault(part.Json.GetPath());
            own = part.IsInSet && !JsonNode.DeepEquals(own?.Place.Node, part.Json) ? null : own;
            _ = own is not null && rest.Remove(part.Json.GetPath());
            _origins.Add(new(key, part.Json, part.Contract.Type, own?.Members ?? [], part.Texts));
            _byObject.AddOrUpdate(part.Value, _origins[^1]);
        }
        _origins.AddRange(rest.Values.Select(each =>
            new Origin(key, each.Place.Node.AsObject(), each.Place.Contract.Type, each.Members, [])
            {
                IsHidden = value != null,
                IsUnread = true,
            }));
    }

    /// <summary>Adds the unknown properties to the JSON of the written rows.</summary>
    /// <param name="written">The changed rows. A removed one has no value.</param>
    /// <param name="complete">The rows that were read without unknown properties. They are no heirs.</param>
    /// <exception cref="StateFormatException">An heir is uncertain.</exception>
    public void AddTo(List<(RowKey Key, Type Type, object? Value, JsonNode? Json)> written, List<object> complete)
    {
        complete.ForEach(value => _byObject.TryAdd(value, new(default, new JsonObject(), value.GetType(), [], [])));
        var byPlace = _origins.ToLookup(static origin => (origin.Key, origin.Path));
        List<(JsonPart Part, Origin Origin)> heirs = [];
        List<(JsonPart Part, Origin Origin)> placed = []; // Only the place speaks for these heirs.
        List<JsonPart> others = [];
        foreach (var (key, type, value, node) in written)
        {
            foreach (var part in PartsOf(value, node, type))
            {
                if ((_byObject.TryGetValue(part.Value, out var same) ? same
                    : byPlace[(key, part.Json.GetPath())].FirstOrDefault(each => each.HasPlaceOf(part))) is { } origin)
                {
                    var isCertain = same is not null || origin.IsCopiedBy(part);
                    (isCertain ? heirs : placed).Add((part, origin));
                    origin.HasHeir |= isCertain;
                }
                else
                {
                    others.Add(part);
                }
            }
        }
        var changed = written.ToLookup(static row => row.Key);
        var orphans = _origins.FindAll(origin => !origin.HasHeir && changed.Contains(origin.Key));
        var replaced = placed.ToLookup(static heir => heir.Origin);
        if (orphans.Find(origin => origin.Members.Count > 0 && (placed.Exists(heir => origin.IsCopiedBy(heir.Part))
            || (replaced.Contains(origin) && others.Exists(origin.IsCopiedBy))
            || replaced[origin].Any(heir => origin.IsUnlike(heir.Part)))) is { } moved)
        {
            throw Uncertain(moved);
        }
        heirs.AddRange(placed);
        orphans.RemoveAll(replaced.Contains);
        var copies = others.SelectMany(part => orphans.Where(o => o.IsCopiedBy(part)), static (part, o) => (part, o))
            .ToList();
        foreach (var (part, origin) in copies)
        {
            if (copies.Count(other => ReferenceEquals(other.part, part) || other.o == origin) == 1)
            {
                heirs.Add((part, origin));
                orphans.Remove(origin);
                others.RemoveAll(other => ReferenceEquals(other, part));
            }
        }
        if (orphans.Find(origin => origin.Members.Count > 0 && (others.Exists(p => p.Contract.Type == origin.Type)
            || (origin.IsHidden && changed[origin.Key].First().Value is not null))) is { } lost)
        {
            throw Uncertain(lost);
        }
        if (_origins.Find(origin => origin.Members.Count > 0 && others.Exists(origin.IsCopiedBy)) is { } copied)
        {
            throw Uncertain(copied);
        }
        if (SourceOfMovedValue([.. orphans, .. replaced.Select(static each => each.Key)], placed, others) is { } source)
        {
            throw Uncertain(source);
        }
        foreach (var (part, origin) in heirs)
        {
            foreach (var (name, value) in origin.Members)
            {
                part.Json.TryAdd(name, value?.DeepClone());
            }
        }
    }

    /// <summary>An object that shares no text can still be a copy, as in a swap of two rows of numbers.</summary>
    /// <param name="orphans">The objects without a certain heir.</param>
    /// <param name="placed">The objects in their places.</param>
    /// <param name="others">The objects that seem to be new.</param>
    private static Origin? SourceOfMovedValue(
        List<Origin> orphans, List<(JsonPart Part, Origin Origin)> placed, List<JsonPart> others)
    {
        var inPlace = placed.ToLookup(static heir => heir.Origin, static heir => heir.Part.Json);
        var arrivals = placed.Select(static heir => (heir.Part, Before: heir.Origin.Json, heir.Origin.Members))
            .Concat(others.Select(static part => (Part: part, Before: new JsonObject(), Members: new JsonObject())))
            .SelectMany(static each => ValuesOf(each.Part.Json).Except(ValuesOf(each.Before))
                .Select(value => (Key: (each.Part.Contract.Type, value), each.Members)))
            .ToLookup(static each => each.Key, static each => each.Members);
        return orphans.Find(origin => origin.Members.Count > 0
            && ValuesOf(origin.Json).Except(inPlace[origin].SelectMany(ValuesOf))
                .Any(left => arrivals[(origin.Type, left)].Any(other => !JsonNode.DeepEquals(other, origin.Members))));

        static IEnumerable<(string, string?)> ValuesOf(JsonObject json) =>
            json.Select(static property => (property.Key, property.Value?.ToJsonString()));
    }

    private static StateFormatException Uncertain(Origin lost) => new(
        $"{lost.Key} has {lost.Path}.{lost.Members.First().Key}, which this version of {lost.Type.Name} lacks. "
        + "The command copies or replaces that object, and it is not certain where the property belongs. Run it on "
        + "the newer version of the application, or remove and add in two commands.");

    private IEnumerable<JsonPart> PartsOf(object? value, JsonNode? written, Type type) =>
        value is null ? [] : JsonPart.AllIn(value, written, type, json.ContractOf(type).Options);

    /// <summary>An object as it was read.</summary>
    private sealed class Origin(RowKey key, JsonObject json, Type type, JsonObject members, string?[] texts)
    {
        private readonly JsonArray? _list = OuterListOf(json);

        public RowKey Key => key;

        public JsonObject Json { get; } = json;

        public string Path { get; } = json.GetPath();

        public Type Type => type;

        public JsonObject Members => members;

        public bool HasHeir { get; set; }

        /// <summary>Whether its collection does not show which object it has become.</summary>
        public bool IsHidden { get; init; }

        /// <summary>Whether its texts are unknown.</summary>
        public bool IsUnread { get; init; }

        /// <summary>
        /// Whether an inner object that is no copy may be another thing, such as a new address. A row is identified by
        /// its key, and an object without texts by its place.
        /// </summary>
        public bool IsUnlike(JsonPart part) => Json.Parent is not null
            && (IsUnread || Array.Exists(texts, static text => text is not null))
            && !JsonNode.DeepEquals(Json, part.Json);

        /// <summary>An index identifies an item only if the list is unchanged, or has only grown.</summary>
        public bool HasPlaceOf(JsonPart part) => part.Contract.Type == type && (_list is null
            || (OuterListOf(part.Json) is { } now && now.Count >= _list.Count
                && _list.Zip(now).All(static pair => JsonNode.DeepEquals(pair.First, pair.Second))));

        public bool IsCopiedBy(JsonPart part) => texts.Length > 0 && part.Contract.Type == type
            && texts.Zip(part.Texts).Any(static pair => pair.First != null && ReferenceEquals(pair.First, pair.Second));

        private static JsonArray? OuterListOf(JsonNode node) =>
            node.Parent is { } parent ? OuterListOf(parent) ?? parent as JsonArray : null;
    }
}
