using System.Globalization;
using Microsoft.AspNetCore.Http;
using Synod.Api.Console.Tables;
using Synod.Contracts.Typed;
using Synod.TypedState.Exports;
using Synod.TypedState.Replication;
using Synod.TypedState.Tables;

namespace Synod.RowAccess;

/// <summary>A typed state at one moment, as this version of the application reads it.</summary>
internal sealed class StateView(string name, ContractState machine, Rows rows)
{
    public ContractState Machine => machine;

    public Rows Rows => rows;

    public StoredRows Stored => field ??= new(name, rows, machine);

    private RowExport Export => field ??= new(machine, rows);

    /// <inheritdoc cref="RowExport.FormatOf"/>
    public RowFormat? FormatOf(RowKey key) => RowExport.FormatOf(machine, key);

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

    public RowLine Show(RowKey key, Row row) => Stored.LineOf(Export.Of(key, row), row) with
    {
        Etag = StoredRows.EtagOf(row, RowExport.FormatOfEdit(machine, rows, key, row)),
    };
}
