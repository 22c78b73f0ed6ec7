using System.Text.Json;
using System.Text.Json.Nodes;
using Synod.Api.Console.Tables;
using Synod.Contracts.Typed;

namespace Synod.RowAccess;

/// <summary>
/// The edit of one row, which runs like a command of the application. So it obeys unique indexes and the limit of
/// memory, reaches watchers, and writes the format that all members can read. Its answer is an EditResult.
/// </summary>
internal sealed class RowEdit(EditKind kind, RowLine line) : IWork
{
    private readonly RowKey _key = new(line.Table, line.Key);

    public string Name => nameof(RowEdit);

    private byte[] Given => field ??= JsonSerializer.SerializeToUtf8Bytes(line.Value, RowJson.Default.JsonElement);

    public object? Run(TypedStateMachine machine, UnitOfWork work)
    {
        var view = new StateView(line.State, machine, work.Rows);
        var stored = work.Find(_key); // The transaction now depends on this row, or on its absence.
        return kind == EditKind.Delete ? Delete(view, work, stored) : Write(view, work, stored);
    }

    private EditResult Delete(StateView view, UnitOfWork work, Row? stored)
    {
        if (stored is null)
        {
            return new(EditOutcome.Conflict, $"{_key} does not exist.");
        }
        if (ConflictWith(stored, view.FormatOf(_key)?.Version ?? stored.Upgrades) is { } conflict)
        {
            return new(EditOutcome.Conflict, conflict);
        }
        work.Remove(_key);
        return new(EditOutcome.Deleted);
    }

    private EditResult Write(StateView view, UnitOfWork work, Row? stored)
    {
        if (line.Value.ValueKind is JsonValueKind.Undefined or JsonValueKind.Null)
        {
            throw new StateFormatException($"{_key} needs a value.");
        }
        var isImport = kind != EditKind.Put;
        if (isImport && stored is not null && stored.Upgrades == line.Format
            && JsonElement.DeepEquals(RowJson.Parse(stored.Json), line.Value))
        {
            return new(EditOutcome.Unchanged);
        }
        var (json, format) = (view.Machine.Json, FormatFor(view, stored));
        var value = Read(view, format);
        var present = view.Get(_key);
        var isEqual = present is { Problem: null }
            && JsonElement.DeepEquals(present.Value, RowJson.Parse(json.Stored.WriteWithNulls(value, format.Type)));
        if (isImport && isEqual)
        {
            return new(EditOutcome.Unchanged);
        }
        if (ConflictWith(stored, line.Format ?? format.Version) is { } conflict)
        {
            return new(EditOutcome.Conflict, isEqual ? $"{conflict} It has this value already." : conflict);
        }
        if (stored is not null && line.Format is not null)
        {
            value = ReadWhole(json, format); // Otherwise a default could replace a stored value.
        }
        if (present is { Problem: not null })
        {
            work.Remove(_key); // Nothing of an unreadable row is kept. The caller has seen all of it.
        }
        work.Set(_key, value, format);
        return new(stored is null ? EditOutcome.Added : EditOutcome.Replaced);
    }

    private RowFormat FormatFor(StateView view, Row? stored)
    {
        var format = view.FormatOf(_key) ?? throw new StateFormatException(
            $"The type of {_key} is unknown. A property of the state must declare its table, with one type.");
        if (format.Id?.Invoke() is { } id && id.IdOf(_key.Key) is null)
        {
            throw new StateFormatException($"{_key.Key} is no id of the table {_key.Table}.");
        }
        return line.Format > format.Version || stored?.Upgrades > format.Version
            ? throw new StateFormatException(
                $"A newer version of the application has written {_key}. Use an instance of that version.")
            : format;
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

    private object Read(StateView view, RowFormat format)
    {
        var json = view.Machine.Json;
        try
        {
            return line.Format is null ? ReadWhole(json, format) : ReadExported(view, format);
        }
        catch (StateFormatException e) when (e.InnerException is JsonException cause
            && ValueAdvice.For(cause, Upgraded(json, format), json.ContractOf(format.Type)) is { } advice)
        {
            throw new StateFormatException(advice, e);
        }
    }

    private JsonNode Upgraded(StateJson json, RowFormat format) =>
        format.Upgrade(json.Stored.Parse(Given)!, line.Format ?? format.Version);

    private object ReadWhole(StateJson json, RowFormat format) =>
        GivenValue.Read(RowText.BytesOf(Upgraded(json, format)), format.Type, json);

    /// <summary>Reads the line like a stored row, which can be older than some properties of its type.</summary>
    private object ReadExported(StateView view, RowFormat format)
    {
        var codec = RowCodec.ForReading(StoredRows.WithEnumsOf(line, view.Rows), view.Machine.Json);
        var read = codec.Read(_key, new Row(Given, line.Format!.Value), format);
        if (read.Unknown is [var unknown, ..])
        {
            throw new StateFormatException(
                $"{format.Type.Name} has no property {unknown.Place.Path}.{unknown.Members.First().Key}. Correct or "
                + "remove it, or use a version of the application that has it.");
        }
        RefuseShadowedValues(view.Machine.Json, format);
        return read.Value!;
    }

    /// <summary>A line does not say whether its writer has stored or calculated a value.</summary>
    private void RefuseShadowedValues(StateJson json, RowFormat format)
    {
        var values = EarlierRows.SkippedIn(_key, new Row(Given, line.Format!.Value), format, json, writers: null);
        if (values.Find(static each => each is { Json: not null, Differs: true }) is { } found)
        {
            throw new StateFormatException(
                $"{found.Property.DeclaringType.Name} calculates another value for {found}. Give the property a "
                + "setter to keep the value, or remove it from the line.");
        }
    }
}
