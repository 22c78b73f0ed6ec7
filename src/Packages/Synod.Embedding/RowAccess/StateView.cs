using System.Globalization;
using Microsoft.AspNetCore.Http;
using Synod.Api.Console.Tables;
using Synod.Contracts.Typed;

namespace Synod.RowAccess;

/// <summary>A typed state at one moment, as this version of the application reads it.</summary>
internal sealed class StateView(string name, TypedStateMachine machine, Rows rows)
{
    public TypedStateMachine Machine => machine;

    public Rows Rows => rows;

    public StoredRows Stored => field ??= new(name, rows, machine.Schema.Formats.Select(static each => each.Table));

    /// <summary>Null if no property of the state declares the table, or if several do with different types.</summary>
    public RowFormat? FormatOf(RowKey key) => Array.Find(
        machine.Schema.OfOneType, format => format.Table == key.Table && (format.Part ?? key.Key) == key.Key);

    /// <summary>It also refuses the tables in which Synod keeps its own rows.</summary>
    public void RequireTable(string table)
    {
        if (!Stored.Tables.Any(each => each.Name == table))
        {
            throw new RowRequestException(
                StatusCodes.Status404NotFound, $"{name} has no table {table}. synod rows tables lists the tables.");
        }
    }

    /// <summary>The stored key for an id as a person writes it, such as 42. Any other key stays as it is.</summary>
    public RowKey Resolve(RowKey given)
    {
        if (rows.Find(given) is not null || FormatOf(given)?.Id?.Invoke() is not { } id)
        {
            return given;
        }
        var text = long.TryParse(given.Key, CultureInfo.InvariantCulture, out var number) ? TypedId.TextOfNumber(number)
            : Guid.TryParse(given.Key, out var guid) ? guid.ToString()
            : given.Key;
        return id.IdOf(given.Key) is not null || id.IdOf(text) is null ? given : given with { Key = text };
    }

    public RowLine? Get(RowKey key) => rows.Find(key) is { } row ? Show(key, row) : null;

    /// <summary>A row that the application cannot read is shown as it is stored, so that it can be repaired.</summary>
    public RowLine Show(RowKey key, Row row)
    {
        var line = Stored.LineOf(key, row);
        if (FormatOf(key) is not { } format)
        {
            return line;
        }
        line = line with { Etag = StoredRows.EtagOf(row, format.Version) };
        try
        {
            var value = RowCodec.ForReading(rows, machine.Json).Read(key, row, format).Value;
            var json = machine.Json.Stored.WriteWithNulls(value, format.Type);
            return line with { Value = RowJson.Parse(json), Format = format.Version };
        }
#pragma warning disable CA1031 // Upgrades and constructors can throw anything. The caller gets the message.
        catch (Exception e)
#pragma warning restore CA1031
        {
            var hint = row.Upgrades < format.Version
                ? " This value lacks upgrades of its table. An edit must have the present format."
                : "";
            return line with { Problem = e.Message + hint };
        }
    }
}
