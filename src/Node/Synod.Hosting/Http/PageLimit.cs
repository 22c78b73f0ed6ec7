using Microsoft.AspNetCore.Http;

namespace Synod.Hosting.Http;

/// <summary>
/// Limits the pages that are being sent over HTTP/2. One connection can request any number of pages and read none, and
/// each page would stay in memory. HTTP/1.1 has one request for each connection, so it is never refused.
/// </summary>
internal sealed class PageLimit
{
    /// <summary>The most pages in progress. Further requests get the status 503.</summary>
    public const int PagesMax = 128;

    private int _open;

    /// <summary>Serves a request, or refuses it.</summary>
    /// <param name="http">The request.</param>
    /// <param name="serve">Writes the page; returns null if there is none at the path.</param>
    public async Task ServeAsync(HttpContext http, Func<HttpContext, Task?> serve)
    {
        var weight = HttpProtocol.IsHttp2(http.Request.Protocol) ? 1 : 0;
        try
        {
            if (Interlocked.Add(ref _open, weight) > PagesMax && weight > 0)
            {
                // The refusal has no body, because a body would also wait for the client.
                http.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
                return;
            }
            await (serve(http) ?? PlainPage.NotFound(http)).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Add(ref _open, -weight);
        }
    }
}
