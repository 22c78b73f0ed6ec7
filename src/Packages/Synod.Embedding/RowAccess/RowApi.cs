using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Synod.Api.Console;
using Synod.Api.Console.Data;
using Synod.Api.Console.Tables;
using Synod.Client;
using Synod.Contracts.Typed;
using Synod.Hosting.Audit;
using Synod.TypedState.Replication;

namespace Synod.RowAccess;

/// <summary>Serves rows to <c>synod rows</c> and to the editor of the console. Each read is linearizable.</summary>
internal sealed class RowApi(SynodNode node)
{
    /// <summary>Each request can hold a large body, or the rows of an earlier moment.</summary>
    private const int RequestsMax = 16;

    private readonly ConcurrentDictionary<string, StateEditor> _editors = new(StringComparer.Ordinal);
    private int _requests;

    private IEnumerable<string> States =>
        node.Options.StateMachineTypes.Keys.Where(name => node.States[name].IsTyped).Order(StringComparer.Ordinal);

    public async Task ServeAsync(HttpContext http, string action, RowCaller caller)
    {
        http.Response.Headers.CacheControl = "no-store";
        http.Response.Headers.XContentTypeOptions = "nosniff";
        try
        {
            if (Interlocked.Increment(ref _requests) > RequestsMax)
            {
                throw new SynodException($"This instance serves {RequestsMax} requests for rows already.");
            }
            await Dispatch(http, action, caller).ConfigureAwait(false);
        }
        catch (Exception e) when (e is RowRequestException or SynodException or StateFormatException
            && !http.Response.HasStarted)
        {
            var status = (e as RowRequestException)?.Status ?? StatusCodes.Status503ServiceUnavailable;
            await Answers.Error(http, status, e.Message).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            http.Abort(); // The client is gone or stalls. It must not take a part of the rows for all.
        }
        finally
        {
            Interlocked.Decrement(ref _requests);
        }
    }

    private static string Parameter(HttpContext http, string name) => http.Request.Query[name].ToString();

    private static RowKey KeyOf(HttpContext http) => new(Parameter(http, "table"), Parameter(http, "key"));

    private static RowRequestException NotFound(string message) => new(StatusCodes.Status404NotFound, message);

    private Task Dispatch(HttpContext http, string action, RowCaller caller) => (http.Request.Method, action) switch
    {
        ("GET", "tables") => ListAsync(http, caller),
        ("GET", "get") => GetAsync(http, caller),
        ("GET", "open") => OpenAsync(http, caller),
        ("GET", "find") => FindAsync(http, caller),
        ("GET", "export") => ExportAsync(http, caller),
        ("POST", "edit") => EditAsync(http, caller),
        _ => throw NotFound("There is no such request for rows."),
    };

    private async Task ListAsync(HttpContext http, RowCaller caller)
    {
        var tables = (await SelectAsync(http).ConfigureAwait(false)).Select(static each => each.Table)
            .Where(table => caller.MayRead(table.State, table.Name));
        await RowBodies.WriteAsync(http, [.. tables], RowJson.Default.TableRowArray).ConfigureAwait(false);
    }

    private async Task GetAsync(HttpContext http, RowCaller caller)
    {
        var view = await ReadTableAsync(http, "get", caller).ConfigureAwait(false);
        var line = view.Get(view.Resolve(KeyOf(http))) ?? throw NotFound($"{KeyOf(http)} does not exist.");
        await RowBodies.WriteLinesAsync(http, [line]).ConfigureAwait(false);
    }

    private async Task OpenAsync(HttpContext http, RowCaller caller)
    {
        var view = await ReadTableAsync(http, "get", caller).ConfigureAwait(false);
        var line = http.Request.Query.ContainsKey("key") ? view.Get(view.Resolve(KeyOf(http))) : null;
        var opened = new OpenedRow(
            line is null ? null : JsonSerializer.Serialize(line.Value, RowJson.Indented.JsonElement), line?.Etag,
            line?.Problem, caller.EditRefusalOf(view.Stored.State, KeyOf(http).Table));
        await RowBodies.WriteAsync(http, opened, RowJson.Default.OpenedRow).ConfigureAwait(false);
    }

    private async Task FindAsync(HttpContext http, RowCaller caller)
    {
        var view = await ReadTableAsync(http, "find", caller).ConfigureAwait(false);
        var table = Parameter(http, "table");
        var lines = RowSearch.Find(
            view, table, Parameter(http, "prefix"), [.. http.Request.Query["where"].OfType<string>()]);
        // A search can copy a whole table, like an export.
        caller.Audit.Record("find", RowCaller.SubjectOf(view.Stored.State, table), AuditResult.Begun);
        await RowBodies.WriteLinesAsync(http, lines).ConfigureAwait(false);
    }

    /// <summary>A forbidden table fails the export. Otherwise a part of the data would pass for all.</summary>
    private async Task ExportAsync(HttpContext http, RowCaller caller)
    {
        var tables = await SelectAsync(http).ConfigureAwait(false);
        tables.ForEach(each => caller.RequireRead("export", each.Table.State, each.Table.Name));
        http.Response.Headers[RowJson.EstimateHeader] =
            tables.Sum(static each => each.Table.ExportBytes).ToString(CultureInfo.InvariantCulture);
        var subject = RowCaller.SubjectOf(Parameter(http, "state"), Parameter(http, "table"));
        caller.Audit.Record("export", subject, AuditResult.Begun);
        await RowBodies.WriteLinesAsync(http, tables.SelectMany(static each => each.Rows.Export(each.Table.Name)))
            .ConfigureAwait(false);
    }

    private async Task EditAsync(HttpContext http, RowCaller caller)
    {
        var request = await RowBodies.ReadEditAsync(http).ConfigureAwait(false);
        var (state, table, _) = request.Rows[0];
        caller.RequireEdit(StateEditor.ActionOf(request.Kind), state, table);
        var view = await ReadAsync(state, http.RequestAborted).ConfigureAwait(false);
        view.RequireTable(table);
        var lines = request.Rows.Select(line => line with { Key = view.Resolve(new RowKey(table, line.Key)).Key });
        request = request with { Rows = [.. lines] };
        var editor = _editors.GetOrAdd(state, name => new StateEditor(node.States[name]));
        var results = await editor.RunAsync(request, view, caller.Audit).ConfigureAwait(false);
        await RowBodies.WriteAsync(http, results, RowJson.Default.EditResultArray).ConfigureAwait(false);
    }

    /// <summary>The tables that the request names. Those of one state are of the same moment.</summary>
    private async Task<List<(StoredRows Rows, TableRow Table)>> SelectAsync(HttpContext http)
    {
        var (state, table) = (Parameter(http, "state"), Parameter(http, "table"));
        List<(StoredRows, TableRow)> selected = [];
        foreach (var name in state.Length > 0 ? [state] : States)
        {
            var view = await ReadAsync(name, http.RequestAborted).ConfigureAwait(false);
            if (table.Length > 0)
            {
                view.RequireTable(table);
            }
            selected.AddRange(
                from each in view.Stored.Tables
                where table.Length == 0 || each.Name == table
                select (view.Stored, each));
        }
        return selected;
    }

    private async Task<StateView> ReadTableAsync(HttpContext http, string action, RowCaller caller)
    {
        var (state, table) = (Parameter(http, "state"), Parameter(http, "table"));
        caller.RequireRead(action, state, table);
        var view = await ReadAsync(state, http.RequestAborted).ConfigureAwait(false);
        view.RequireTable(table);
        return view;
    }

    private Task<StateView> ReadAsync(string state, CancellationToken cancellation) => States.Contains(state)
        ? node.States[state].ReadAsync<ContractState, StateView>(
            machine => new StateView(state, machine, machine.Rows), linearizable: true, cancellation)
        : throw NotFound(
            $"There is no typed state {state}. The states are: {string.Join(", ", States.DefaultIfEmpty("none"))}");
}
