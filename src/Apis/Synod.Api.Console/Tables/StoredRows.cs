using Synod.Api.Console.Data;
using Synod.Contracts.Typed;
using Synod.Paxos;
using Synod.TypedState.Exports;
using Synod.TypedState.Indexes;
using Synod.TypedState.Replication;
using static System.FormattableString;

namespace Synod.Api.Console.Tables;

/// <summary>The tables and lines of a typed state at one moment.</summary>
/// <param name="state">The name of the state machine.</param>
/// <param name="rows">Its rows.</param>
/// <param name="machine">The version that reads them. For a backup, it has no types.</param>
internal sealed class StoredRows(string state, Rows rows, ContractState machine)
{
    public string State => state;

    public IEnumerable<TableRow> Tables =>
        from name in rows.Tables.Keys.Union(machine.Schema.Formats.Select(static each => each.Table))
            .Order(StringComparer.Ordinal)
        where new RowKey(name, "").IsOfApplication
        select TableRow.Of(state, name, rows.TableOf(name));

    /// <summary>
    /// The revision alone would not do, because a restored cluster uses revisions again. The format of the shown value
    /// counts too. Otherwise an amount that one version shows in euros could go to a version that expects cents.
    /// </summary>
    public static string EtagOf(Row row, uint shownFormat) =>
        Invariant($"{row.Stamp}-{Crc32C.Of(row.Json, shownFormat):x8}");

    /// <summary>A line without the fields that all rows of a format share.</summary>
    public RowLine LineOf(ExportedRow shown, Row stored) => new(state, shown.Key.Table, shown.Key.Key)
    {
        Value = RowJson.Parse(shown.Json),
        Format = shown.Format,
        Etag = EtagOf(stored, shown.Format!.Value),
        Unknown = shown.Unknown,
        Problem = shown.Problem,
    };

    /// <summary>The rows that an expiry index removes at this time.</summary>
    public IEnumerable<string> ExpiredKeys(string table, DateTimeOffset now) =>
        from index in rows.TableOf(table).Indexes
        where index.Definition.Kind == IndexKind.Expiry
        from due in index.Entries.Between(IndexValue.OfTime(0), IndexValue.OfTime(now.UtcTicks))
        select index.Definition.KeyOf(due.Key);

    /// <summary>A line has the shared fields only if they differ from those of its format's previous line.</summary>
    public IEnumerable<RowLine> Export(string table)
    {
        var export = new RowExport(machine, rows);
        Dictionary<(string Name, uint? Format), ExportedRow> previous = [];
        foreach (var (key, row) in rows.Of(table).Between(null, null))
        {
            var shown = export.Of(new RowKey(table, key), row);
            var line = LineOf(shown, row);
            var before = previous.GetValueOrDefault((line.FormatName, line.Format));
            previous[(line.FormatName, line.Format)] = shown;
            yield return line with
            {
                Enums = shown.Enums == before?.Enums ? null : shown.Enums ?? [],
                Calculated = shown.Calculated == before?.Calculated ? null : shown.Calculated ?? [],
                Upgrades = shown.Upgrades == before?.Upgrades ? null : shown.Upgrades ?? [],
            };
        }
    }
}
