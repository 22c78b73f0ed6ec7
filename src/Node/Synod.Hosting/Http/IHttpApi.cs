using System.Text;
using Microsoft.AspNetCore.Connections;

namespace Synod.Hosting.Http;

/// <summary>
/// A client protocol that is served by an <see cref="HttpHost"/>. The host disposes the API before it closes the
/// connections. The API must then end all open calls with a status that clients understand.
/// </summary>
internal interface IHttpApi : IAsyncDisposable
{
    /// <summary>Pages that this API adds to the host, by path.</summary>
    IReadOnlyDictionary<string, PlainPage> Pages { get; }

    /// <summary>The protocol versions that <c>/version</c> shows, in order.</summary>
    IReadOnlyList<KeyValuePair<string, string>> Versions { get; }

    /// <summary>Serves a request if it belongs to this API.</summary>
    /// <param name="exchange">The request and its response.</param>
    /// <returns>
    /// A task that completes when the request ends; null if another API or a page may serve the request.
    /// </returns>
    Task? TryServe(HttpExchange exchange);

    /// <summary>Whether operators need this path, so that it is served above the limit of connections.</summary>
    bool IsForOperators(string path) => false;

    /// <summary>
    /// Lets the API serve streams of HTTP/2 connections before Kestrel sees them. Kestrel adds nothing to the client's
    /// header table, so the API can write responses between Kestrel's frames. The connection's transport can behave as
    /// <see cref="IConnectionApi.RunsInline"/> describes, so the API must give Kestrel pipes of its own.
    /// </summary>
    /// <param name="kestrel">Serves a connection that begins with the HTTP/2 preface.</param>
    /// <returns>The replacement of <paramref name="kestrel"/>.</returns>
    ConnectionDelegate InterceptHttp2(ConnectionDelegate kestrel) => kestrel;

    /// <summary>
    /// Appends metrics to <c>/metrics</c> that are not instruments of <c>System.Diagnostics.Metrics</c>.
    /// </summary>
    /// <param name="text">The page, in the text format of Prometheus.</param>
    void WriteMetrics(StringBuilder text);
}
