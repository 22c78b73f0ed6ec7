using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;

namespace Synod.Contracts.Typed;

/// <summary>A row that a command has changed. A removed one has no value.</summary>
internal readonly record struct WrittenRow(RowKey Key, Type Type, object? Value, JsonNode? Json);

/// <summary>The objects in the rows that one command has read or replaced.</summary>
internal sealed class ReadObjects(StateJson json)
{
    private readonly ConditionalWeakTable<object, ReadObject> _byInstance = [];
    private readonly ConditionalWeakTable<string, List<ReadObject>> _byText = [];

    public List<ReadObject> All { get; } = [];

    /// <summary>The rows that were read. Their JSON contains that of their objects.</summary>
    public List<(RowKey Key, RowFormat Format, JsonNode? Json)> Rows { get; } = [];

    public bool HasUnknown { get; private set; }

    /// <summary>Notes a row before the command can change it.</summary>
    /// <param name="key">Its key.</param>
    /// <param name="format">The format of its table.</param>
    /// <param name="value">Its value; null if the command replaces the row without a read.</param>
    /// <param name="unknown">What the type lacks.</param>
    public void Note(RowKey key, RowFormat format, object? value, List<UnknownMembers> unknown)
    {
        HasUnknown |= unknown.Count > 0;
        SortedList<string, UnknownMembers> rest = new(StringComparer.Ordinal);
        unknown.ForEach(each => rest.Add(each.Place.Node.GetPath(), each));
        if (value is not null)
        {
            Rows.Add((key, format, json.Stored.Parse(json.Write(value, format.Type))));
            foreach (var part in PartsOf(new(key, format.Type, value, Rows[^1].Json)))
            {
                var own = rest.GetValueOrDefault(part.Json.GetPath());
                own = part.IsInSet && !JsonNode.DeepEquals(own?.Place.Node, part.Json) ? null : own;
                _ = own is not null && rest.Remove(part.Json.GetPath());
                All.Add(new(key, part.Json, part.Contract, own?.Members ?? [])
                {
                    Texts = part.Texts,
                    Pattern = own?.Place.Path,
                });
                _byInstance.AddOrUpdate(part.Value, All[^1]);
                foreach (var text in part.Texts.OfType<string>())
                {
                    _byText.GetOrAdd(text, static _ => []).Add(All[^1]);
                }
            }
        }
        All.AddRange(rest.Values.Select(each =>
            new ReadObject(key, each.Place.Node.AsObject(), each.Place.Contract, each.Members)
            {
                IsHidden = value is not null,
                Pattern = each.Place.Path,
            }));
    }

    /// <summary>The object that is this very instance; null for one that the command has created.</summary>
    public ReadObject? InstanceOf(JsonPart part) => _byInstance.TryGetValue(part.Value, out var same) ? same : null;

    /// <summary>The objects from which it has a text, as a copy by <c>with</c> does.</summary>
    public List<ReadObject> ParentsOf(JsonPart part) =>
    [
        .. part.Texts.OfType<string>().SelectMany(text => _byText.TryGetValue(text, out var owners) ? owners : [])
            .Where(owner => owner.SharesTextWith(part)).Distinct(),
    ];

    public IEnumerable<JsonPart> PartsOf(WrittenRow row) =>
        row.Value is null ? [] : JsonPart.AllIn(row.Value, row.Json, row.Type, json.ContractOf(row.Type).Options);

    /// <summary>The types of all objects in a row, also in collections that do not show their instances.</summary>
    public IEnumerable<Type> TypesIn(WrittenRow row) => row.Value is null
        ? []
        : JsonPlace.AllOf(row.Json, json.ContractOf(row.Type)).Select(static place => place.Contract.Type);
}
