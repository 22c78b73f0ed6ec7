using System.Text;
using Microsoft.AspNetCore.Http;
using Synod.Api.Console.Data;
using Synod.Api.Console.Files;
using Synod.Api.Console.Status;
using Synod.Hosting;
using Synod.Hosting.Http;

namespace Synod.Api.Console;

/// <summary>
/// Serves the console at <c>/</c>, the explorer at <c>/learn</c>, and <c>/backup</c>. It changes no data: the pages
/// read and write keys through the JSON gateway, which checks origins and rights.
/// </summary>
internal sealed class ConsoleApi : IHttpApi
{
    private const string Policy = "default-src 'self'; script-src 'self' 'wasm-unsafe-eval'; object-src 'none'; "
        + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    private readonly HostedNode _node;
    private readonly SiteFiles _files;
    private readonly ConsoleAccess _access;
    private readonly StatusFeed _feed;
    private readonly PageLimit _limit = new();
    private readonly WholeValueLimit _values = new();
    private readonly StoreSizes _sizes;

    /// <summary>Creates the console of a node.</summary>
    /// <param name="node">The node.</param>
    /// <param name="files">The pages.</param>
    /// <param name="originsAllowed">Origins whose host names may be used without TLS, or <c>*</c>.</param>
    public ConsoleApi(HostedNode node, SiteFiles files, IReadOnlyList<string> originsAllowed)
    {
        _node = node;
        _files = files;
        _sizes = new StoreSizes(node);
        _access = new ConsoleAccess(new("console") { Authenticator = node.Authenticator }, originsAllowed)
        {
            HasOtherStores = () => node.HasOtherStores,
        };
        _feed = new StatusFeed(Report, node.Http.Time);
    }

    /// <summary>The further stores that this program contains.</summary>
    internal IReadOnlyList<IStoreView> Views { get; init; } = [];

    /// <inheritdoc/>
    public IReadOnlyDictionary<string, PlainPage> Pages { get; } = new Dictionary<string, PlainPage>();

    /// <inheritdoc/>
    public IReadOnlyList<KeyValuePair<string, string>> Versions => [];

    /// <inheritdoc/>
    public Task? TryServe(HttpExchange exchange)
    {
        var http = exchange.Http;
        var path = http.Request.Path;
        var isPage = (HttpMethods.IsGet(http.Request.Method) || HttpMethods.IsHead(http.Request.Method))
            && (path.Value == "/" || path.StartsWithSegments("/console") || path.StartsWithSegments("/learn"));
        return isPage || BackupPage.Serves(http.Request) ? _limit.ServeAsync(http, TryServePage) : null;
    }

    /// <inheritdoc/>
    public void WriteMetrics(StringBuilder text)
    {
        // The host counts the connections of consoles with those of all clients.
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _feed.DisposeAsync();

    private NodeReport Report() =>
        NodeReport.Of(_node) with { HasExplorer = _files.HasExplorer, Stores = _sizes.Read(Views) };

    private Task? TryServePage(HttpContext http)
    {
        var path = http.Request.Path;
        http.Response.Headers.ContentSecurityPolicy = Policy;
        http.Response.Headers.XContentTypeOptions = "nosniff";
        http.Response.Headers.CacheControl = "no-store";
        return path.Value switch
        {
            "/console/status" => ServeProvedAsync(http, () => Answers.Json(http, Report())),
            "/console/events" => ServeProvedAsync(http, () => _feed.StreamAsync(http, () => _access.IsUserAsync(http))),
            "/console/user" => _access.ServeUserAsync(
                http, caller => Answers.Json(http, UserPage.Of(http, caller, _node.Authenticator.Access))),
            "/console/registers" => ServeRegistersAsync(http),
            "/console/buckets" => ServeRootAsync(http, () => BucketPage.ServeAsync(http, _node.Blobs)),
            "/console/tables" => ServeRootAsync(http, () => RowPage.ServeAsync(http, _node.Groups)),
            _ when Views.FirstOrDefault(each => path.Value == $"/console/{each.Page}") is { } view =>
                ServeViewAsync(http, view),
            _ when BackupPage.Serves(http.Request) =>
                _access.ServeBackupAsync(http, client => BackupPage.ServeAsync(http, _node, client)),
            "/console" => Answers.Redirect(http, "./"), // Relative, because a proxy can add a path.
            "/console/" => Answers.Redirect(http, "../"),
            "/learn" => Answers.Redirect(http, "learn/"),
            "/learn/" when !_files.HasExplorer =>
                PlainPage.Write(http, StatusCodes.Status404NotFound, PlainPage.Text, SiteFiles.NoExplorer + "\n"),
            "/learn/" => _files.TryServe(http, "learn/index.html"),
            "/" => _files.TryServe(http, "console/index.html"),
            _ => _files.TryServe(http, path.Value![1..]),
        };
    }

    private Task ServeRegistersAsync(HttpContext http) => _access.ServeAsync(http, (client, caller) =>
    {
        var readable = new ReadableRegisters(_node.Authenticator.Access.RightsOf(caller));
        return _values.ServeAsync(http, () => RegisterPage.ServeAsync(http, _node.Registers, readable, client));
    });

    private Task ServeViewAsync(HttpContext http, IStoreView view) => ServeRootAsync(http, async () =>
    {
        var page = await view.ReadAsync(_node, http.Request.Query).ConfigureAwait(false);
        await Answers.Page(http, page).ConfigureAwait(false);
    });

    /// <summary>Without this wait, the first report would block the thread.</summary>
    private Task ServeProvedAsync(HttpContext http, Func<Task> serve) => _access.ServeUserAsync(http, async _ =>
    {
        await _node.CheckStateAsync().ConfigureAwait(false);
        await serve().ConfigureAwait(false);
    });

    private Task ServeRootAsync(HttpContext http, Func<Task> serve) =>
        _access.ServeRootAsync(http, () => _values.ServeAsync(http, serve));
}
