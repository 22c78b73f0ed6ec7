using System.Globalization;
using Synod.Api.Console.Tables;
using Synod.Client;
using Synod.Contracts.Typed;
using Synod.Hosting.Audit;
using Synod.Typed;
using Synod.TypedState.Commands;

namespace Synod.RowAccess;

/// <summary>Carries out and audits the edits of one typed state. Each row has an outcome of its own.</summary>
internal sealed class StateEditor(HostedState state)
{
    /// <summary>With the application's writer, its commands would queue behind an import.</summary>
    private readonly TypedWriter _writer = new(state, state.Requests.CommitAsync, state.Requests.Timeout);

    public static string ActionOf(EditKind kind) => kind switch
    {
        EditKind.Put => "put",
        EditKind.Delete => "delete",
        _ => "import",
    };

    /// <summary>The request has rows of one table. It cannot be cancelled, because the audit needs its end.</summary>
    public async Task<EditResult[]> RunAsync(EditRequest request, StateView view, AuditClient audit)
    {
        await state.AwaitStartAsync(CancellationToken.None).ConfigureAwait(false);
        var edits = request.Rows.Select(line => new RowEdit(request.Kind, line));
        if (request.IsDryRun)
        {
            return [.. edits.Zip(request.Rows, (edit, line) => Try(edit, view) with { Key = line.Key })];
        }
        var results = await Task.WhenAll(edits.Select(CommitAsync)).ConfigureAwait(false);
        Record(request, results, audit);
        return results;
    }

    private static EditResult Try(RowEdit edit, StateView view)
    {
        new TransactionBuilder(view.Machine, view.Rows, writer: 0, conflicts: 0).TryAdd(edit, out var attempt);
        return attempt.Error is { } error ? ResultOf(error) : (EditResult)attempt.Answer!;
    }

    private static EditResult ResultOf(Exception error) => new(
        error switch
        {
            SynodException { IsOutcomeUnknown: true } => EditOutcome.Unknown,
            SynodException => EditOutcome.Failed,
            UniqueIndexException => EditOutcome.Conflict,
            _ => EditOutcome.Invalid,
        },
        error.Message);

    /// <summary>The rows that one request adds share a line. Otherwise an import would flood the log.</summary>
    private static void Record(EditRequest request, EditResult[] results, AuditClient audit)
    {
        var action = ActionOf(request.Kind);
        var table = RowCaller.SubjectOf(request.Rows[0].State, request.Rows[0].Table);
        var outcomes = request.Rows.Zip(results, static (line, result) => (line.Key, result.Outcome))
            .Where(static each => each.Outcome != EditOutcome.Unchanged)
            .GroupBy(static each => each.Outcome, static each => each.Key);
        foreach (var keys in outcomes)
        {
            var result = keys.Key switch
            {
                EditOutcome.Added or EditOutcome.Replaced or EditOutcome.Deleted => AuditResult.Done,
                EditOutcome.Unknown => AuditResult.Unknown,
                _ => AuditResult.Failed,
            };
            if (keys.Key == EditOutcome.Added && keys.Count() is > 1 and var count)
            {
                var added = table.And("added", count.ToString(CultureInfo.InvariantCulture));
                audit.Record(action, added.And("first", keys.First()).And("last", keys.Last()), result);
                continue;
            }
            foreach (var key in keys)
            {
                audit.Record(action, table.And("key", key), result);
            }
        }
    }

    private async Task<EditResult> CommitAsync(RowEdit edit)
    {
        try
        {
            return (EditResult)(await _writer.ExecuteAsync(edit, null, CancellationToken.None).ConfigureAwait(false))!;
        }
#pragma warning disable CA1031 // Upgrades and constructors can throw anything. The caller gets the message.
        catch (Exception e)
#pragma warning restore CA1031
        {
            return ResultOf(e);
        }
    }
}
