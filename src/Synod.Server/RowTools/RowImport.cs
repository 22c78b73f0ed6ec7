using Synod.Api.Console.Tables;
using Synod.Contracts.Typed;
using Synod.Server.Actions;
using Synod.Server.Archives;
using Synod.Server.CommandLine;

namespace Synod.Server.RowTools;

/// <summary>
/// Imports a file in two passes. The first only lets the application check each line, so that a file with a mistake
/// changes nothing. The second writes. It passes over equal rows, so an interrupted import can be repeated.
/// </summary>
internal sealed class RowImport(RowClient client, EditKind kind, TextWriter output, TextWriter error)
{
    private const int ProblemsShownMax = 20;

    /// <summary>The most characters of a request with several rows.</summary>
    private const int BatchLengthMax = 256 << 10;

    /// <summary>The first pass keeps each key in memory.</summary>
    private const int RowsMax = 10_000_000;

    private readonly Dictionary<(string State, string Table, string? Key), int> _lineNumbers = [];

    public async Task<int> RunAsync(string path, bool isDryRun, CancellationToken cancellation)
    {
        using var file = await ImportInput.OpenAsync(path, cancellation).ConfigureAwait(false);
        var check = await PassAsync(file, isDryRun: true, cancellation).ConfigureAwait(false);
        if (check.Stop is not null || check[EditOutcome.Invalid] > 0)
        {
            Report(check, EditOutcome.Invalid);
            throw new UserErrorException(
                $"nothing was imported: {check.Stop ?? "correct these lines"}", ExitCode.Failed);
        }
        if (check.IsEmpty)
        {
            // A failed command before the import leaves such a file.
            var name = path == ImportInput.StandardInput ? "standard input" : path;
            throw new UserErrorException($"nothing was imported: {name} has no rows", ExitCode.Failed);
        }
        var tally = isDryRun ? check : await PassAsync(file, isDryRun: false, cancellation).ConfigureAwait(false);
        return Conclude(tally, isDryRun);
    }

    /// <summary>The rows of one request belong to one table.</summary>
    public static IEnumerable<List<T>> RequestsOf<T>(IEnumerable<T> items, Func<T, RowLine> rowOf) => Batches.Of(
        items, EditRequest.RowsMax, BatchLengthMax, item => RowJson.TextOf(rowOf(item)).Length,
        (first, next) => (rowOf(first).State, rowOf(first).Table) == (rowOf(next).State, rowOf(next).Table));

    private async Task<Tally> PassAsync(Stream file, bool isDryRun, CancellationToken cancellation)
    {
        using var progress = new ProgressLine(error);
        var tally = new Tally();
        try
        {
            var batches = RequestsOf(RowFile.Read(file), static line => line.Row);
            foreach (var batch in batches.TakeWhile(_ => tally.Stop is null))
            {
                var request = new EditRequest(kind, batch.ConvertAll(static line => line.Row), isDryRun);
                var results = await client.EditAsync(request, cancellation).ConfigureAwait(false);
                foreach (var (line, result) in batch.Zip(results))
                {
                    if (isDryRun)
                    {
                        NoteKey(line.Number, (line.Row.State, line.Row.Table, result.Key));
                    }
                    tally.Add(line.Number, result);
                }
                progress.Show(isDryRun ? "checking" : "writing", file.Position, file.Length);
            }
        }
        catch (Exception e) when (e is UserErrorException or IOException or StateFormatException)
        {
            tally.Stop ??= e.Message;
        }
        return tally;
    }

    private void NoteKey(int number, (string State, string Table, string? Key) key)
    {
        if (!_lineNumbers.TryAdd(key, number))
        {
            throw new UserErrorException(
                $"line {number}: line {_lineNumbers[key]} has the same key. Remove one of them", ExitCode.Failed);
        }
        if (_lineNumbers.Count > RowsMax)
        {
            throw new UserErrorException($"the file has more than {RowsMax} rows; split it", ExitCode.Failed);
        }
    }

    private int Conclude(Tally tally, bool isDryRun)
    {
        Report(tally, EditOutcome.Invalid);
        Report(tally, EditOutcome.Conflict);
        var refused = tally[EditOutcome.Invalid] + tally[EditOutcome.Conflict];
        output.WriteLine(
            $"{(isDryRun ? "Dry run" : "Rows")}: {tally[EditOutcome.Added]} added, {tally[EditOutcome.Replaced]} "
            + $"replaced, {tally[EditOutcome.Unchanged]} equal, {refused} refused.");
        if (tally.Stop is { } reason)
        {
            var unknown = tally[EditOutcome.Unknown];
            throw new UserErrorException(
                $"the import has stopped: {reason.TrimEnd('.')}. "
                + (unknown > 0 ? $"{unknown} further rows may have been written. " : "")
                + "Repeat the command to continue",
                unknown > 0 ? ExitCode.Unknown : ExitCode.Failed);
        }
        if (refused > 0 && kind == EditKind.Import)
        {
            error.WriteLine("synod: existing rows are replaced only with --update or --overwrite");
        }
        return refused == 0 ? ExitCode.Ok : ExitCode.Failed;
    }

    private void Report(Tally tally, EditOutcome outcome)
    {
        foreach (var (number, result) in tally.Problems.Where(each => each.Result.Outcome == outcome))
        {
            error.WriteLine($"synod: line {number}: {RowActions.Printable(result.Message!)}");
        }
        if (tally[outcome] > ProblemsShownMax)
        {
            error.WriteLine($"synod: and {tally[outcome] - ProblemsShownMax} further lines");
        }
    }

    private sealed class Tally
    {
        private readonly Dictionary<EditOutcome, int> _counts = [];

        /// <summary>The first ones of each outcome.</summary>
        public List<(int Number, EditResult Result)> Problems { get; } = [];

        /// <summary>Why the pass has ended early, or null.</summary>
        public string? Stop { get; set; }

        public bool IsEmpty => _counts.Count == 0;

        public int this[EditOutcome outcome] => _counts.GetValueOrDefault(outcome);

        public void Add(int number, EditResult result)
        {
            _counts[result.Outcome] = this[result.Outcome] + 1;
            if (result.Outcome is EditOutcome.Failed or EditOutcome.Unknown)
            {
                Stop ??= $"line {number}: {result.Message}";
            }
            else if (result.Message is not null && this[result.Outcome] <= ProblemsShownMax)
            {
                Problems.Add((number, result));
            }
        }
    }
}
