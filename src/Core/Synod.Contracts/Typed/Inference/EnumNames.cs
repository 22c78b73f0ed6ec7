using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json.Nodes;

namespace Synod.Contracts.Typed;

/// <summary>
/// Keeps the names that the numbers of enums have in a table, so that a changed enum cannot give them another meaning.
/// The names are rows of their own, because instances of the release 0.2.0 read only numbers in the application's rows.
/// Each path and number of upgrades has one row, such as <c>{"0":"New","1":"Paid|Settled"}</c>. It only grows.
/// </summary>
/// <param name="find">Reads a row, so that the command depends on it.</param>
internal sealed class EnumNames(Func<RowKey, Row?> find)
{
    private const string Remedy = "Keep the numbers and names of its members, and add new ones at the end. To rename "
        + "one, keep the old name as a second one. Otherwise add an upgrade that sets the new numbers.";

    private static readonly Row s_none = new("{}"u8.ToArray(), 0);
    private static readonly ConditionalWeakTable<byte[], Parsed> s_parsed = [];

    private readonly SortedDictionary<RowKey, Row> _changed = [];

    public IEnumerable<(RowKey Key, Row? Row)> Changes => _changed.Select(static each => (each.Key, (Row?)each.Value));

    /// <summary>Checks that a value of a row still has its name. The threads of a read can call it together.</summary>
    /// <exception cref="StateFormatException">It has another name, or none.</exception>
    public void Check(RowKey row, StoredEnum value)
    {
        var (stored, members) = (NamesAt(KeyOf(row, value)).Names, EnumMembers.Of(value.Type));
        foreach (var number in members.PartsOf(value.Number))
        {
            if (stored.TryGetValue(number, out var names) && !members.Agrees(number, names))
            {
                throw new StateFormatException(
                    $"{row} has {names[0]} at {value.Path}, but that is not {number} in {value.Type.Name}. Either a "
                    + $"newer version of the application has written it, or the enum has changed. {Remedy}");
            }
        }
    }

    /// <summary>Stores the names of all members of the enum, so the rows of earlier releases are protected.</summary>
    /// <exception cref="StateFormatException">A number already has another name.</exception>
    public void Add(RowKey row, StoredEnum value)
    {
        var key = KeyOf(row, value);
        var (stored, members) = (NamesAt(key), EnumMembers.Of(value.Type));
        if (stored.CompleteFor.TryGetValue(members, out _))
        {
            return;
        }
        SortedDictionary<Int128, string[]> all = new(stored.Names);
        foreach (var (number, names) in members.Names)
        {
            if (!all.TryAdd(number, names) && !members.Agrees(number, all[number]))
            {
                throw new StateFormatException(
                    $"{row} cannot be used, because {number} at {value.Path} is stored for {all[number][0]}, but is "
                    + $"{names[0]} in {value.Type.Name}. {Remedy}");
            }
        }
        if (all.Count == stored.Names.Count)
        {
            stored.CompleteFor.TryAdd(members, null);
            return;
        }
        var json = new JsonObject(all.Select(static each => KeyValuePair.Create<string, JsonNode?>(
            each.Key.ToString(CultureInfo.InvariantCulture), string.Join(EnumMembers.Separator, each.Value))));
        _changed[key] = new Row(Encoding.UTF8.GetBytes(json.ToJsonString()), 0);
    }

    private static RowKey KeyOf(RowKey row, StoredEnum value) => new(
        row.Table == RowKey.Cells ? $"{RowKey.Enums}{row.Table}/{row.Key}" : RowKey.Enums + row.Table,
        string.Create(CultureInfo.InvariantCulture, $"{value.Upgrades}{value.Path}"));

    private Parsed NamesAt(RowKey key) =>
        s_parsed.GetValue((_changed.GetValueOrDefault(key) ?? find(key) ?? s_none).Json, static json => new(json));

    /// <summary>A row of names. It is parsed once, because each read of the table needs it.</summary>
    private sealed class Parsed(byte[] json)
    {
        public SortedDictionary<Int128, string[]> Names { get; } = new(JsonNode.Parse(json)!.AsObject().ToDictionary(
            static each => Int128.Parse(each.Key, CultureInfo.InvariantCulture),
            static each => ((string)each.Value!).Split(EnumMembers.Separator)));

        /// <summary>The enums of which it has all members.</summary>
        public ConditionalWeakTable<EnumMembers, object?> CompleteFor { get; } = [];
    }
}
