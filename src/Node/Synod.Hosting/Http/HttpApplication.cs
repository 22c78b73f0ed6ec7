using System.Collections.Frozen;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Abstractions;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Synod.Hosting.Http;

/// <summary>
/// The entry point for Kestrel. The first API that accepts a request serves it. If none does, a page is served. There
/// is no routing, middleware or container in between.
/// </summary>
internal sealed class HttpApplication(IReadOnlyList<IHttpApi> apis, IReadOnlyDictionary<string, PlainPage> pages)
    : IHttpApplication<HttpExchange>
{
    private readonly IHttpApi[] _apis = [.. apis];
    private readonly FrozenDictionary<string, PlainPage> _pages = pages.ToFrozenDictionary(StringComparer.Ordinal);
    private readonly PageLimit _limit = new();

    /// <summary>Whether connections can belong to an <see cref="IDedicatedHttpApi"/>.</summary>
    public bool HasDedicatedApis { get; init; }

    /// <inheritdoc/>
    public HttpExchange CreateContext(IFeatureCollection contextFeatures)
    {
        var exchange = contextFeatures is IHostContextContainer<HttpExchange> container
            ? container.HostContext ??= new HttpExchange()
            : new HttpExchange();
        exchange.Http.Initialize(contextFeatures);
        return exchange;
    }

    /// <inheritdoc/>
    public void DisposeContext(HttpExchange context, Exception? exception) => context.Http.Uninitialize();

    /// <inheritdoc/>
    public Task ProcessRequestAsync(HttpExchange context)
    {
        if (context.Http.Features.Get<ConnectionRefusal>() is { } refusal)
        {
            if (!IsOfOperator(context.Http))
            {
                return refusal.AnswerAsync(context.Http);
            }
            refusal.NoteOperator();
        }
        if (HasDedicatedApis && context.Http.Features.Get<IDedicatedHttpApi>() is { } dedicated)
        {
            return dedicated.ServeAsync(context.Http);
        }
        foreach (var api in _apis)
        {
            if (api.TryServe(context) is { } serving)
            {
                return serving;
            }
        }
        var http = context.Http;
        if (HttpMethods.IsOptions(http.Request.Method) && http.Request.Path.Value is "/" or "*" or "" or null)
        {
            return PlainPage.Write(http, StatusCodes.Status200OK, PlainPage.Text, ""); // HAProxy's default check.
        }
        return _limit.ServeAsync(http, request => PlainPage.ServeAsync(_pages, request));
    }

    private bool IsOfOperator(HttpContext http) =>
        http.Features.Get<IDedicatedHttpApi>() is null && http.Request.Path.Value is { } path
        && (_pages.ContainsKey(path) || _apis.Any(api => api.IsForOperators(path)));
}
