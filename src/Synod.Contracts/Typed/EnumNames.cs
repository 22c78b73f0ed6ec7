using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;

namespace Synod.Contracts.Typed;

/// <summary>
/// Keeps the names that the numbers of enums have in a table, so that a changed enum cannot give them another meaning.
/// The names are rows of their own, because instances of the release 0.2.0 read only numbers in the application's rows.
/// Each path and number of upgrades has one row, such as <c>{"0":"New","1":"Paid"}</c>. It only grows.
/// </summary>
/// <param name="find">Reads a row, so that the command depends on it.</param>
internal sealed class EnumNames(Func<RowKey, Row?> find)
{
    private const string Remedy = "Keep the numbers and names of its members, and add new ones at the end. To rename "
        + "one, keep the old name as a second one. Otherwise add an upgrade that sets the new numbers.";

    private readonly SortedDictionary<RowKey, JsonObject> _names = [];
    private readonly SortedSet<RowKey> _changed = [];

    public IEnumerable<(RowKey Key, Row? Row)> Changes =>
        _changed.Select(key => (key, (Row?)new Row(Encoding.UTF8.GetBytes(_names[key].ToJsonString()), 0)));

    /// <summary>Checks that the values of a row still have their names.</summary>
    /// <exception cref="StateFormatException">One has another name, or none.</exception>
    public void Check(RowKey row, uint upgrades, List<StoredEnum> values)
    {
        foreach (var value in values)
        {
            foreach (var (number, name) in Read(NamesAt(KeyOf(row, upgrades, value))))
            {
                if (value.Has(number) && !value.Members().Contains((number, name)))
                {
                    throw new StateFormatException(
                        $"{row} has {name} at {value.Path}, but that is not {number} in {value.Type.Name}. Either a "
                        + $"newer version of the application has written it, or the enum has changed. {Remedy}");
                }
            }
        }
    }

    /// <summary>Stores the names of all members of the enums, so the rows of earlier releases are protected.</summary>
    /// <exception cref="StateFormatException">A number already has another name.</exception>
    public void Add(RowKey row, uint upgrades, List<StoredEnum> values)
    {
        foreach (var value in values.DistinctBy(static value => value.Path))
        {
            var key = KeyOf(row, upgrades, value);
            var names = NamesAt(key);
            foreach (var member in value.Members().GroupBy(static m => m.Number, static m => m.Name))
            {
                var number = member.Key.ToString(CultureInfo.InvariantCulture);
                if ((string?)names[number] is not { } stored)
                {
                    names[number] = member.First();
                    _changed.Add(key);
                }
                else if (!member.Contains(stored))
                {
                    throw new StateFormatException(
                        $"{row} cannot be used, because {number} at {value.Path} is stored for {stored}, but is "
                        + $"{member.First()} in {value.Type.Name}. {Remedy}");
                }
            }
        }
    }

    private static IEnumerable<(Int128 Number, string Name)> Read(JsonObject names) =>
        names.Select(static each => (Int128.Parse(each.Key, CultureInfo.InvariantCulture), (string)each.Value!));

    private static RowKey KeyOf(RowKey row, uint upgrades, StoredEnum value) => new(
        row.Table == RowKey.Cells ? $"{RowKey.Enums}{row.Table}/{row.Key}" : RowKey.Enums + row.Table,
        string.Create(CultureInfo.InvariantCulture, $"{upgrades}{value.Path}"));

    private JsonObject NamesAt(RowKey key) => _names.TryGetValue(key, out var names)
        ? names
        : _names[key] = find(key) is { } row ? JsonNode.Parse(row.Json)!.AsObject() : [];
}
