using Synod.Contracts.Typed;
using Synod.TypedState.Catalogs;
using Synod.TypedState.Contract;
using Synod.TypedState.Json;
using Synod.TypedState.Replication;

namespace Synod.TypedState.Exports;

/// <summary>The rows of one moment as a version of the application reads them, for one thread.</summary>
internal sealed class RowExport(ContractState machine, Rows rows)
{
    private readonly RowCodec _codec = new(rows, machine.Json);
    private readonly StoredExport _stored = new(rows);

    /// <summary>For each format, a row that has only what all its rows share.</summary>
    private readonly SortedDictionary<string, ExportedRow> _blanks = new(StringComparer.Ordinal);

    /// <summary>Null if no property of the state declares the table.</summary>
    public static RowFormat? FormatOf(ContractState machine, RowKey key) => Array.Find(
        machine.Schema.Formats, format => format.Table == key.Table && (format.Part ?? key.Key) == key.Key);

    /// <summary>Whether an edit of the row is a <see cref="RowRepair"/>.</summary>
    public static bool IsRepair(ContractState machine, Rows rows, RowKey key) =>
        FormatOf(machine, key) is { } format && RowRepair.AppliesTo(format, machine.Json, rows);

    /// <summary>The format that an edit must have. It is the present one also for an unreadable row.</summary>
    public static uint FormatOfEdit(ContractState machine, Rows rows, RowKey key, Row row) =>
        IsRepair(machine, rows, key) ? row.Upgrades : FormatOf(machine, key)?.Version ?? row.Upgrades;

    public IEnumerable<ExportedRow> All() =>
        rows.All().Where(static each => each.Key.IsOfApplication).Select(each => Of(each.Key, each.Row));

    /// <summary>A row that the application cannot read is given as it is stored, so that it can be repaired.</summary>
    public ExportedRow Of(RowKey key, Row row)
    {
        if (FormatOf(machine, key) is not { } format)
        {
            return _stored.Of(key, row);
        }
        try
        {
            var json = machine.Json.Write(_codec.ValueOf(key, row, format), format.Type);
            var rules = _codec.RulesOf(format);
            var unknown = rules.IsComplete(json) ? [] : LooseProperty.AllIn(RowText.Parse(json), rules.Own.Layout);
            var paths = ExportedRow.ListOf(unknown.Select(static each => each.Path));
            return BlankOf(format) with { Key = key, Json = json, Unknown = paths };
        }
#pragma warning disable CA1031 // Upgrades and constructors can throw anything. The caller gets the message.
        catch (Exception e)
#pragma warning restore CA1031
        {
            return Unreadable(key, row, format, e.Message);
        }
    }

    private ExportedRow Unreadable(RowKey key, Row row, RowFormat format, string problem)
    {
        var stored = _stored.Of(key, row) with { Problem = problem };
        if (RowRepair.AppliesTo(format, machine.Json, rows))
        {
            stored = stored with { Problem = RowRepair.ShownAsStored };
            // Only the move decides which values are results of calculations, so a repair must not drop any.
            return rows.Find(Catalog.KeyOf(format.Name)) is null ? stored with { Json = row.Json } : stored;
        }
        const string Hint = " This value lacks upgrades of its table. An edit must have the present format.";
        return row.Upgrades < format.Version ? stored with { Problem = problem + Hint } : stored;
    }

    private ExportedRow BlankOf(RowFormat format)
    {
        if (!_blanks.TryGetValue(format.Name, out var blank))
        {
            var values = Catalog.In(rows, format.Name)!.Formats[format.Version];
            blank = new(default, [], format.Version)
            {
                // The cluster also has the enums of the unknown properties.
                Enums = ExportedRow.EnumsIn([.. _stored.EnumsOf(format.Name, format.Version), .. values]),
                Upgrades = ExportedRow.UpgradesIn(machine.Schema.Tables),
            };
            _blanks.Add(format.Name, blank);
        }
        return blank;
    }
}
