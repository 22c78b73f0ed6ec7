using System.Text.Json;
using Synod.Api.Console.Data;
using Synod.Contracts;
using Synod.Contracts.Typed;
using static System.FormattableString;

namespace Synod.Api.Console.Tables;

/// <summary>A typed state at one moment, as it is stored. It needs no code of the application.</summary>
/// <param name="state">The name of the state machine.</param>
/// <param name="rows">Its rows.</param>
/// <param name="declared">Tables that exist even without a row.</param>
internal sealed class StoredRows(string state, Rows rows, IEnumerable<string> declared)
{
    public string State => state;

    public IEnumerable<TableRow> Tables =>
        from name in rows.Tables.Keys.Union(declared).Order(StringComparer.Ordinal)
        where new RowKey(name, "").IsOfApplication
        select TableRow.Of(state, name, rows.TableOf(name));

    /// <summary>
    /// The revision alone would not do, because a restored cluster uses revisions again. The format of the shown value
    /// counts too. Otherwise an amount that one version shows in euros could go to a version that expects cents.
    /// </summary>
    public static string EtagOf(Row row, uint shownFormat) =>
        Invariant($"{row.Stamp}-{Crc32C.Of(row.Json, shownFormat):x8}");

    /// <summary>The rows with the line's names of enums, so that a read of the line checks these names.</summary>
    public static Rows WithEnumsOf(RowLine line, Rows present) => (line.Enums ?? []).Aggregate(
        present,
        (all, path) => all.With(
            new RowKey(RowKey.Enums + line.FormatName, Invariant($"{line.Format}{path.Key}")),
            new Row(JsonSerializer.SerializeToUtf8Bytes(path.Value, RowJson.Default.DictionaryStringString), 0)));

    public RowLine LineOf(RowKey key, Row row) => new(state, key.Table, key.Key)
    {
        Value = RowJson.Parse(row.Json),
        Format = row.Upgrades,
        Etag = EtagOf(row, row.Upgrades),
    };

    public IEnumerable<RowLine> Export(string table)
    {
        HashSet<(string Name, uint Format)> described = [];
        foreach (var (key, row) in rows.Of(table).Between(null, null))
        {
            var line = LineOf(new RowKey(table, key), row);
            yield return described.Add((line.FormatName, row.Upgrades)) ? line with { Enums = EnumsOf(line) } : line;
        }
    }

    private Dictionary<string, Dictionary<string, string>>? EnumsOf(RowLine line)
    {
        var format = Invariant($"{line.Format}");
        var root = format + "$";
        var enums = rows.Of(RowKey.Enums + line.FormatName).Between(root, RowSpan.After(root)).ToDictionary(
            entry => entry.Key[format.Length..],
            static entry => JsonSerializer.Deserialize(entry.Row.Json, RowJson.Default.DictionaryStringString)!);
        return enums.Count > 0 ? enums : null;
    }
}
