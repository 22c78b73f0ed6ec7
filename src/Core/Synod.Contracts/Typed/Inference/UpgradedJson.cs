using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Synod.Contracts.Typed;

/// <summary>
/// Runs the upgrades of a row, and notes which of them has set each number. The number of an enum has the name that it
/// had in that version of the format.
/// </summary>
internal sealed class UpgradedJson
{
    private readonly ConditionalWeakTable<JsonNode, StrongBox<uint>> _upgradesOf = [];
    private readonly uint _present;

    /// <param name="stored">The value of the row.</param>
    /// <param name="from">The number of upgrades that its writer had.</param>
    /// <param name="upgrades">All upgrades of its table.</param>
    /// <param name="hasEnums">False if nothing asks for the numbers.</param>
    public UpgradedJson(JsonNode? stored, uint from, Func<JsonNode, JsonNode>[] upgrades, bool hasEnums)
    {
        (Node, _present) = (stored, (uint)upgrades.Length);
        var numbers = hasEnums && from < _present ? Note(before: null, from) : null;
        for (var next = from; next < _present; next++)
        {
            Node = upgrades[next](Node!);
            numbers = numbers is null ? null : Note(numbers, next + 1);
        }
    }

    public JsonNode? Node { get; }

    public uint UpgradesOf(JsonNode number) => _upgradesOf.TryGetValue(number, out var found) ? found.Value : _present;

    private static IEnumerable<(string Path, JsonValue Number)> NumbersIn(JsonNode? node, string path) => node switch
    {
        JsonObject members => members.SelectMany(member => NumbersIn(member.Value, $"{path}.{member.Key}")),
        JsonArray items => items.SelectMany(
            (item, index) => NumbersIn(item, string.Create(CultureInfo.InvariantCulture, $"{path}[{index}]"))),
        JsonValue value when value.GetValueKind() == JsonValueKind.Number => [(path, value)],
        _ => [],
    };

    /// <summary>An equal number that comes from other JSON is a copy, which the upgrade has not converted.</summary>
    private SortedDictionary<string, JsonValue> Note(SortedDictionary<string, JsonValue>? before, uint upgrades)
    {
        SortedDictionary<string, JsonValue> after = new(StringComparer.Ordinal);
        foreach (var (path, number) in NumbersIn(Node, ""))
        {
            var original = number.TryGetValue(out JsonElement _) ? before?.GetValueOrDefault(path) : null;
            _upgradesOf.TryAdd(number, new(JsonNode.DeepEquals(original, number) ? UpgradesOf(original!) : upgrades));
            after[path] = number;
        }
        return after;
    }
}
