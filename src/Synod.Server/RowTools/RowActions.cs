using System.Text;
using System.Text.Json;
using Synod.Api.Console.Data;
using Synod.Api.Console.Tables;
using Synod.Hosting;
using Synod.Server.Actions;
using Synod.Server.Archives;
using Synod.Server.CommandLine;
using Synod.Storage.Disks;
using static System.FormattableString;

namespace Synod.Server.RowTools;

/// <summary>Implements the commands of <c>synod rows</c>. Each returns its exit code.</summary>
internal sealed class RowActions(RowClient client, TextWriter output, TextWriter error, CancellationToken cancellation)
{
    public const string StandardOutput = "-";

    /// <summary>Keys come from the application's users, and a terminal takes control characters as commands.</summary>
    public static string Printable(string text) =>
        string.Concat(text.Select(static c => char.IsControl(c) ? Invariant($"\\x{(int)c:x2}") : c.ToString()));

    public static JsonElement ParseValue(string text)
    {
        try
        {
            var value = JsonSerializer.Deserialize(text, RowJson.Default.JsonElement);
            return JsonSerializer.SerializeToElement(value, RowJson.Default.JsonElement); // It checks the texts.
        }
        catch (JsonException e)
        {
            throw new UserErrorException([$"the value is not JSON: {e.Message}"]);
        }
    }

    public async Task<int> TablesAsync(TableName only, string? backup, bool asJson)
    {
        var tables = backup is null
            ? await client.TablesAsync(only, cancellation).ConfigureAwait(false)
            : [.. ReadBackup(backup, only).Select(static each => each.Table)];
        var lines = asJson
            ? tables.Select(static table => JsonSerializer.Serialize(table, RowJson.Readable.TableRow))
            : Columns.Align([["TABLE", "ROWS", "MEMORY", "INDEXES"], .. tables.Select(CellsOf)]);
        return await PrintAsync(lines.ToAsyncEnumerable()).ConfigureAwait(false);
    }

    public Task<int> GetAsync(TableName table, string key) =>
        PrintAsync(client.LinesAsync($"get?{table.Query}&key={Uri.EscapeDataString(key)}", cancellation));

    public Task<int> FindAsync(TableName table, string prefix, IEnumerable<string> conditions, int limit)
    {
        var where = string.Concat(conditions.Select(static each => $"&where={Uri.EscapeDataString(each)}"));
        var lines = client.LinesAsync($"find?{table.Query}&prefix={Uri.EscapeDataString(prefix)}{where}", cancellation);
        return PrintAsync(limit > 0 ? lines.Take(limit) : lines);
    }

    public async Task<int> EditAsync(EditKind kind, RowLine row)
    {
        var result = (await client.EditAsync(new EditRequest(kind, [row]), cancellation).ConfigureAwait(false))[0];
        if (result.Outcome == EditOutcome.Unknown)
        {
            throw new UserErrorException(
                $"the outcome is unknown: {result.Message}. Read the row, or repeat this very command",
                ExitCode.Unknown);
        }
        if (result.Message is { } problem)
        {
            throw new UserErrorException($"nothing was changed: {problem}", ExitCode.Failed);
        }
        await output.WriteLineAsync($"{result.Outcome} {Printable(row.Key)}.").ConfigureAwait(false);
        return ExitCode.Ok;
    }

    public Task<int> ImportAsync(string file, EditKind kind, bool isDryRun) =>
        new RowImport(client, kind, output, error).RunAsync(file, isDryRun, cancellation);

    public async Task<int> ExportAsync(string file, TableName only, string? backup, bool force)
    {
        var saved = backup is null ? null : ReadBackup(backup, only);
        var savedBytes = saved?.Sum(static each => each.Table.ExportBytes);
        var lines = saved is null
            ? client.LinesAsync($"export?{only.Query}", cancellation)
            : saved.SelectMany(static each => each.Rows.Export(each.Table.Name)).Select(RowJson.TextOf)
                .ToAsyncEnumerable();
        if (file == StandardOutput)
        {
            return await PrintAsync(lines).ConfigureAwait(false);
        }
        var path = UserPath.Resolve(file);
        if (backup is not null && Path.GetFullPath(UserPath.Resolve(backup)) == Path.GetFullPath(path))
        {
            throw new UserErrorException(["the export would replace the backup; name another file"]);
        }
        var count = await SavedFile.WriteAsync(path, force, DirectorySync.RunIfSupported, WriteAsync)
            .ConfigureAwait(false);
        await output.WriteLineAsync($"Exported {count} {(count == 1 ? "row" : "rows")} to {path}.")
            .ConfigureAwait(false);
        return ExitCode.Ok;

        async Task<long> WriteAsync(FileStream stream)
        {
            using var progress = new ProgressLine(error);
            var written = 0L;
            await foreach (var line in lines.ConfigureAwait(false))
            {
                await stream.WriteAsync(Encoding.UTF8.GetBytes(line + "\n"), cancellation).ConfigureAwait(false);
                written++;
                progress.Show("exporting", stream.Position, savedBytes ?? client.BytesEstimated);
            }
            return written;
        }
    }

    private static string[] CellsOf(TableRow table) =>
    [
        Printable($"{table.State}/{table.Name}"), Invariant($"{table.Rows}"), Columns.SizeText(table.Bytes),
        Printable(string.Join("; ", table.Indexes)),
    ];

    private async Task<int> PrintAsync(IAsyncEnumerable<string> lines)
    {
        // The code page of a Windows console would replace the characters that it lacks.
        var isUnicode = output.Encoding is UTF8Encoding or UnicodeEncoding
            || output.Encoding.CodePage == Encoding.UTF8.CodePage;
        await foreach (var line in lines.ConfigureAwait(false))
        {
            cancellation.ThrowIfCancellationRequested();
            await output.WriteLineAsync(isUnicode ? line : string.Concat(line.Select(Escape))).ConfigureAwait(false);
        }
        return ExitCode.Ok;

        static string Escape(char c) => char.IsAscii(c) ? c.ToString() : Invariant($"\\u{(int)c:x4}");
    }

    private List<(StoredRows Rows, TableRow Table)> ReadBackup(string backup, TableName only)
    {
        using var progress = new ProgressLine(error);
        using var file = File.OpenRead(UserPath.Resolve(backup));
        var states = BackupRows.Read(
            file, at => progress.Show($"reading {at.Store}", at.Bytes, file.CanSeek ? file.Length : at.BytesEstimated),
            cancellation);
        List<(StoredRows, TableRow)> tables =
            [.. from state in states from table in state.Tables where only.Includes(table) select (state, table)];
        return tables.Count > 0 ? tables : throw new UserErrorException(
            only.State.Length == 0
                ? $"{backup} has no rows of a typed state; synod backup verify lists its stores"
                : $"{backup} has no such rows; synod rows tables --backup lists its tables",
            ExitCode.Failed);
    }
}
