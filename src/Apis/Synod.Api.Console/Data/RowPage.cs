using System.Text.Unicode;
using Microsoft.AspNetCore.Http;
using Synod.Contracts.Typed;
using Synod.Engine;
using Synod.TypedState.Exports;
using Synod.TypedState.Indexes;
using Synod.TypedState.Replication;

namespace Synod.Api.Console.Data;

/// <summary>A table of a typed state.</summary>
internal sealed record TableRow(string State, string Name, int Rows, long Bytes, IReadOnlyList<string> Indexes)
{
    /// <summary>Roughly the bytes of its export.</summary>
    internal long ExportBytes { get; private init; }

    public static TableRow Of(string state, string name, StoredTable table) =>
        new(state, name, table.Rows.Count, table.Bytes, [.. table.Indexes.Select(static i => Describe(i.Definition))])
        {
            ExportBytes = table.RowsBytes,
        };

    private static string Describe(IndexDefinition index) => index.Kind switch
    {
        IndexKind.Unique => $"{index.Properties} (unique)",
        IndexKind.Expiry => $"{index.Properties} (expiry)",
        _ => index.Properties,
    };
}

/// <summary>A row as this version reads it. <see cref="Start"/> is the beginning of its JSON.</summary>
internal sealed record ShownRow(string Key, string Start, int Bytes, ulong Revision);

/// <summary>The tables of the typed states, or rows of one with the key at which the next page begins.</summary>
internal sealed record RowPage(IReadOnlyList<TableRow>? Tables, IReadOnlyList<ShownRow>? Rows, string? Next)
{
    private const int RowsMax = 25;
    private const int TablesMax = 1000;
    private const int ShownBytesMax = 4096;

    public static Task ServeAsync(HttpContext http, IReadOnlyDictionary<string, StateMachineNode> groups)
    {
        var query = http.Request.Query;
        var (state, name) = (query["state"].ToString(), query["table"].ToString());
        var (prefix, first) = (query["prefix"].ToString(), query["from"].ToString());
        var tables =
            from each in groups
            let machine = each.Value.State.Machine as ContractState
            let rows = machine?.Rows ?? TypedState.Replication.Rows.Empty
            from table in rows.Tables
            where new RowKey(table.Key, "").IsOfApplication
            select (State: each.Key, Name: table.Key, Content: table.Value, Machine: machine, Rows: rows);
        if (name.Length == 0)
        {
            var listed = tables.Take(TablesMax)
                .Select(static table => TableRow.Of(table.State, table.Name, table.Content));
            return Answers.Json(http, new RowPage([.. listed], null, null));
        }
        var selected = tables.FirstOrDefault(table => table.State == state && table.Name == name);
        if (selected.Content is not { } found)
        {
            return Answers.Error(http, StatusCodes.Status404NotFound, $"{state} has no rows in a table {name}.");
        }
        var export = new RowExport(selected.Machine, selected.Rows);
        var page = found.Rows.Between(string.CompareOrdinal(first, prefix) > 0 ? first : prefix, RowSpan.After(prefix))
            .Take(RowsMax + 1).Select(entry => Show(export.Of(new(name, entry.Key), entry.Row), entry.Row)).ToList();
        return Answers.Json(http, new RowPage(null, [.. page.Take(RowsMax)], page.ElementAtOrDefault(RowsMax)?.Key));
    }

    private static ShownRow Show(ExportedRow row, Row stored)
    {
        var bytes = row.Json.AsSpan(0, Math.Min(row.Json.Length, ShownBytesMax));
        var text = new char[bytes.Length];
        // The cut can lie inside a letter, which is then left out.
        Utf8.ToUtf16(bytes, text, out _, out var length, isFinalBlock: false);
        return new ShownRow(row.Key.Key, new string(text, 0, length), row.Json.Length, stored.Stamp);
    }
}
