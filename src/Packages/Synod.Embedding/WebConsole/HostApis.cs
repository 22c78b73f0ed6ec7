using System.Text;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Synod.Api.Console;
using Synod.Api.Console.Data;
using Synod.Api.Console.Files;
using Synod.Hosting;
using Synod.Hosting.Audit;
using Synod.Hosting.Http;
using Synod.Hosting.Usage;
using Synod.Hosting.Usage.Space;
using Synod.RowAccess;

namespace Synod.WebConsole;

/// <summary>
/// The APIs of an embedded node. Its <c>ClientUrl</c> has etcd's API, backups, rows and the usage. The console is
/// served only through the application.
/// </summary>
internal sealed class HostApis(IHttpApi etcd, HostedNode hosted, SynodNode node) : IHttpApi
{
    private const string RowsPath = "/rows/";

    private const string DataIsClosed = "This instance serves neither rows nor backups. Start it with the setting "
        + $"Synod:{nameof(SynodNodeOptions.AllowDataAccess)}=true. Without users, each client of its ClientUrl can "
        + "then read all data.";

    private static readonly SiteFiles s_files = new(typeof(HostApis).Assembly);

    private readonly ConsoleAccess _access = new(new("console") { Authenticator = hosted.Authenticator }, []);
    private readonly PageLimit _limit = new();
    private readonly RowApi _rows = new(node);
    private readonly UsagePages _usage = UsageOf(
        hosted, node.Options.AllowDataAccess ? SourcesOf(node) : [new KeysSpace(), new ClosedSpace(SpaceStores.Rows)],
        origins: []);

    private volatile bool _isStopped;

    /// <summary>Every host name is allowed, because the application decides which ones it serves.</summary>
    public ConsoleApi Console { get; } = new(hosted, s_files, ["*"]) { Views = [.. node.Options.StoreViews] };

    /// <summary>The usage for the console.</summary>
    public UsagePages ConsoleUsage { get; } = UsageOf(hosted, SourcesOf(node), ["*"]);

    public bool IsStopped => _isStopped;

    public IReadOnlyDictionary<string, PlainPage> Pages => etcd.Pages;

    public IReadOnlyList<KeyValuePair<string, string>> Versions => etcd.Versions;

    public Task? TryServe(HttpExchange exchange) => etcd.TryServe(exchange) ?? exchange.Http.Request switch
    {
        var request when BackupPage.Serves(request) => _limit.ServeAsync(exchange.Http, ServeBackupAsync),
        { Path.Value: { } path } when path.StartsWith(RowsPath, StringComparison.Ordinal) =>
            _limit.ServeAsync(exchange.Http, ServeRowsAsync),
        _ => _usage.TryServe(exchange),
    };

    public bool IsForOperators(string path) => etcd.IsForOperators(path) || _usage.IsForOperators(path);

    /// <summary>Serves the console's editor of rows, for a request that the application has authorized.</summary>
    public async Task ServeEditorAsync(HttpContext http, string action)
    {
        var caller = await RowCaller.OfConsoleAsync(http, hosted.Authenticator.Audit, node.Options)
            .ConfigureAwait(false);
        await _rows.ServeAsync(http, action, caller).ConfigureAwait(false);
    }

    public ConnectionDelegate InterceptHttp2(ConnectionDelegate kestrel) => etcd.InterceptHttp2(kestrel);

    public void WriteMetrics(StringBuilder text) => etcd.WriteMetrics(text);

    public async ValueTask DisposeAsync()
    {
        _isStopped = true;
        await Console.DisposeAsync().ConfigureAwait(false);
        await ConsoleUsage.DisposeAsync().ConfigureAwait(false);
        await _usage.DisposeAsync().ConfigureAwait(false);
        await etcd.DisposeAsync().ConfigureAwait(false);
    }

    private static ISpaceSource[] SourcesOf(SynodNode node) =>
        [.. SpaceStores.SourcesWith(node.Options.StoreViews), new RegisterSpace(mark: [], database: 0)];

    private static UsagePages UsageOf(HostedNode hosted, ISpaceSource[] sources, string[] origins)
    {
        var access = new ConsoleAccess(new("console") { Authenticator = hosted.Authenticator }, origins);
        return new UsagePages(hosted, sources, (http, serve) => access.ServeAsync(http, (_, caller) => serve(caller)));
    }

    private Task ServeBackupAsync(HttpContext http)
    {
        http.Response.Headers.CacheControl = "no-store";
        return _access.ServeBackupAsync(http, audit =>
            TryRefuse(http, audit, "backup") ?? BackupPage.ServeAsync(http, hosted, audit));
    }

    private Task ServeRowsAsync(HttpContext http) => _access.ServeAsync(http, (audit, user) =>
    {
        var access = hosted.Authenticator.Access;
        var caller = RowCaller.OfClient(audit, access.RightsOf(user), access.IsEnabled, node.Options);
        return TryRefuse(http, caller.Audit, http.Request.Method)
            ?? _rows.ServeAsync(http, http.Request.Path.Value![RowsPath.Length..], caller);
    });

    /// <summary>A login cannot replace the setting, because without users any client can make itself root.</summary>
    private Task? TryRefuse(HttpContext http, AuditClient audit, string action)
    {
        if (node.Options.AllowDataAccess)
        {
            return null;
        }
        audit.Denied(action, AuditObject.Of("page", http.Request.Path.Value));
        return Answers.Error(http, StatusCodes.Status501NotImplemented, DataIsClosed);
    }
}
