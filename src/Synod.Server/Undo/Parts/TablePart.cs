using System.Text;
using System.Text.Json;
using Synod.Api.Console.Tables;
using Synod.Server.CommandLine;
using Synod.Server.RowTools;
using Synod.Server.Undo.Files;

namespace Synod.Server.Undo.Parts;

/// <summary>
/// Rows of a typed state. They are written as <see cref="RowImport"/> writes them, and the condition is the etag. Only
/// the application can tell whether two rows are equal, so a dry run stands in for their digests.
/// </summary>
internal sealed class TablePart(TableName only, Target target, DateTimeOffset now)
    : Part("rows", $"rows of {$"{only.State}/{only.Table}".TrimEnd('/')}", target)
{
    private static readonly byte[] s_saved = [1];
    private static readonly byte[] s_other = [2];

    /// <summary>The tables in which the source has rows. The others stay as they are.</summary>
    private readonly List<TableName> _tables = [];
    private RowClient? _client;

    /// <summary>The rows take the way of an export and an import, which completes each line.</summary>
    public override void Complete(Stream backup)
    {
        backup.Position = 0;
        using var export = TemporaryFile.Create();
        HashSet<(string Table, string Key)> expired = [];
        foreach (var state in BackupRows.Read(backup, static _ => { }, Target.Cancellation))
        {
            foreach (var table in state.Tables.Where(table => only.Includes(table) && table.Rows > 0))
            {
                _tables.Add(new TableName(table.State, table.Name));
                expired.UnionWith(state.ExpiredKeys(table.Name, now).Select(key => (table.Name, key)));
                foreach (var row in state.Export(table.Name))
                {
                    export.Write(Encoding.UTF8.GetBytes(RowJson.TextOf(row) + "\n"));
                }
            }
        }
        foreach (var (_, row) in RowFile.Read(export))
        {
            var entry = EntryOf(row, s_saved);
            Saved.Add(expired.Contains((row.Table, row.Key)) ? Entry.Skipped(entry.Name, Verdict.Expired) : entry);
        }
    }

    public override Task ListAsync(SortedEntries present) => UseAsync(async client =>
    {
        Dictionary<(string Table, string Key), RowLine> found = [];
        foreach (var table in _tables)
        {
            var lines = client.LinesAsync($"export?{table.Query}", Target.Cancellation);
            await foreach (var line in lines.ConfigureAwait(false))
            {
                var row = JsonSerializer.Deserialize(line, RowJson.Default.RowLine)!;
                found[(row.Table, row.Key)] = new RowLine(row.State, row.Table, row.Key)
                {
                    Etag = row.Etag,
                    Format = row.Format,
                };
                present.Add(EntryOf(found[(row.Table, row.Key)], s_other));
            }
        }
        var saved = Saved.Read().Where(static entry => entry.Skip is null).Select(RowOf);
        foreach (var rows in RowImport.RequestsOf(saved, static row => row))
        {
            var results = await EditAsync(client, new(EditKind.Import, rows, IsDryRun: true)).ConfigureAwait(false);
            foreach (var (row, result) in rows.Zip(results))
            {
                if (result.Outcome == EditOutcome.Unchanged && found.TryGetValue((row.Table, row.Key), out var equal))
                {
                    present.Add(EntryOf(equal, s_saved));
                }
            }
        }
        return present;
    });

    public override async Task<Outcome[]> WriteAsync(List<Step> steps)
    {
        var outcomes = new Outcome[steps.Count];
        var edits = steps.Select(static (step, place) => (Place: place, Edit: EditOf(step)));
        foreach (var kind in edits.GroupBy(static each => each.Edit.Kind))
        {
            foreach (var batch in RowImport.RequestsOf(kind, static each => each.Edit.Row))
            {
                var request = new EditRequest(kind.Key, batch.ConvertAll(static each => each.Edit.Row));
                var results = await Target.WriteAsync(() => UseAsync(client => EditAsync(client, request)))
                    .ConfigureAwait(false);
                foreach (var ((place, _), result) in batch.Zip(results))
                {
                    // The application's message tells a changed row from a unique index, or from another format.
                    outcomes[place] = result.Outcome switch
                    {
                        EditOutcome.Conflict => Outcome.Conflict with { Message = result.Message },
                        EditOutcome.Invalid => Outcome.Refused(result.Message!),
                        _ => Outcome.Done,
                    };
                }
            }
        }
        return outcomes;
    }

    public override ValueTask DisposeAsync()
    {
        _client?.Dispose();
        return base.DisposeAsync();
    }

    private static Entry EntryOf(RowLine row, byte[] digest) =>
        new(Encoding.UTF8.GetBytes($"{row.Table}/{row.Key}"), digest, Encoding.UTF8.GetBytes(RowJson.TextOf(row)));

    private static RowLine RowOf(Entry entry) => JsonSerializer.Deserialize(entry.Data, RowJson.Default.RowLine)!;

    private static (EditKind Kind, RowLine Row) EditOf(Step step) => step switch
    {
        ({ } saved, null) => (EditKind.Import, RowOf(saved)),
        ({ } saved, { } present) => (EditKind.ImportUpdate, RowOf(saved) with { Etag = RowOf(present).Etag }),
        _ => (EditKind.Delete, RowOf(step.Present!)),
    };

    private async Task<EditResult[]> EditAsync(RowClient client, EditRequest request)
    {
        var results = await client.EditAsync(request, Target.Cancellation).ConfigureAwait(false);
        return Array.Find(results, static result => result.Outcome is EditOutcome.Failed or EditOutcome.Unknown)
            is { } failed
            ? throw Target.Unavailable(failed.Message!)
            : results;
    }

    private async Task<T> UseAsync<T>(Func<RowClient, Task<T>> use)
    {
        _client ??= new RowClient(Target.Urls, Target.Credentials, Target.Timeout, Target.Cluster);
        try
        {
            return await use(_client).ConfigureAwait(false);
        }
        catch (Exception e) when (e is UserErrorException { IsTemporary: true } or IOException or TimeoutException)
        {
            _client.Dispose();
            _client = null;
            throw Target.Unavailable(RowClient.ReasonOf(e));
        }
    }
}
