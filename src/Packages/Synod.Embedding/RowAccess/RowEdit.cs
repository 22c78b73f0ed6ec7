using System.Text.Json;
using Synod.Api.Console.Tables;
using Synod.Contracts.Typed;
using Synod.TypedState.Catalogs;
using Synod.TypedState.Commands;
using Synod.TypedState.Exports;
using Synod.TypedState.Replication;

namespace Synod.RowAccess;

/// <summary>
/// The edit of one row, which runs like a command of the application. So it obeys unique indexes and the limit of
/// memory, reaches watchers, and writes the format that all members can read. Its answer is an EditResult.
/// </summary>
internal sealed class RowEdit(EditKind kind, RowLine line) : IWork
{
    private readonly RowKey _key = new(line.Table, line.Key);

    public string Name => nameof(RowEdit);

    public object? Run(ContractState machine, UnitOfWork work)
    {
        var stored = work.Find(_key); // The transaction now depends on this row, or on its absence.
        return kind == EditKind.Delete ? Delete(machine, work, stored) : Write(machine, work, stored);
    }

    private EditResult Delete(ContractState machine, UnitOfWork work, Row? stored)
    {
        if (stored is null)
        {
            return new(EditOutcome.Conflict, $"{_key} does not exist.");
        }
        if (ConflictWith(stored, RowExport.FormatOfEdit(machine, work.Rows, _key, stored)) is { } conflict)
        {
            return new(EditOutcome.Conflict, conflict);
        }
        work.Remove(_key);
        return new(EditOutcome.Deleted);
    }

    private EditResult Write(ContractState machine, UnitOfWork work, Row? stored)
    {
        if (line.Value.ValueKind is JsonValueKind.Undefined or JsonValueKind.Null)
        {
            throw new StateFormatException($"{_key} needs a value.");
        }
        var isImport = kind != EditKind.Put;
        var row = line.ToRow();
        if (isImport && GivenRow.IsUntouched(row, work))
        {
            return new(EditOutcome.Unchanged);
        }
        if (stored is not null && RowExport.IsRepair(machine, work.Rows, _key))
        {
            return Repair(work, stored);
        }
        var given = GivenRow.Of(row, work);
        var isEqual = given.EqualsPresent();
        if (isImport && isEqual)
        {
            return new(EditOutcome.Unchanged);
        }
        if (ConflictWith(stored, line.Format ?? given.Format.Version) is { } conflict)
        {
            return new(EditOutcome.Conflict, isEqual ? $"{conflict} It has this value already." : conflict);
        }
        given.Store(isEdit: kind != EditKind.ImportOverwrite);
        return new(stored is null ? EditOutcome.Added : EditOutcome.Replaced);
    }

    private EditResult Repair(UnitOfWork work, Row stored)
    {
        if (kind == EditKind.ImportOverwrite)
        {
            // Only the etag shows that the value has the format and the enums of the stored row.
            throw new StateFormatException(
                $"While all members are refused, {_key} is replaced only by its etag. Import it with --update.");
        }
        if (ConflictWith(stored, line.Format ?? stored.Upgrades) is { } conflict)
        {
            return new(EditOutcome.Conflict, conflict);
        }
        RowRepair.Store(line.ToRow(), stored, work);
        return new(EditOutcome.Replaced);
    }

    private string? ConflictWith(Row? stored, uint shownFormat) => (kind, stored, line.Etag) switch
    {
        (EditKind.ImportOverwrite, _, _) or (EditKind.Import, null, _) or (_, null, null) => null,
        (EditKind.Import, _, _) => $"{_key} exists with another value.",
        (_, null, _) => $"{_key} does not exist any more.",
        (_, _, null) => $"{_key} exists. To change it, read it first, and pass its etag.",
        _ when line.Etag == StoredRows.EtagOf(stored, shownFormat) => null,
        _ => $"{_key} has changed since it was read, or another version of the application has shown it.",
    };
}
