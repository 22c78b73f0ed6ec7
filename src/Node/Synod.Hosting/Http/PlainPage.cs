using System.Text;
using Microsoft.AspNetCore.Http;

namespace Synod.Hosting.Http;

/// <summary>A short text or JSON page for people, probes and scrapers, over HTTP/1.1 and HTTP/2.</summary>
internal abstract class PlainPage
{
    /// <summary>The content type of text.</summary>
    public const string Text = "text/plain";

    /// <summary>The content type of JSON.</summary>
    public const string Json = "application/json";

    /// <summary>Whether the page is also served at the addresses that are only for monitoring.</summary>
    public virtual bool IsForMonitoring => false;

    /// <summary>Whether the page changes something, and therefore takes only POST.</summary>
    internal virtual bool IsAction => false;

    /// <summary>Answers a GET or HEAD.</summary>
    public abstract Task ServeAsync(HttpContext http);

    /// <summary>Writes a whole response.</summary>
    public static Task Write(HttpContext http, int status, string contentType, string text)
    {
        ArgumentNullException.ThrowIfNull(http);
        return Write(http, status, contentType, Encoding.UTF8.GetBytes(text));
    }

    internal static Task Write(HttpContext http, int status, string contentType, byte[] bytes)
    {
        http.Response.StatusCode = status;
        http.Response.ContentType = contentType;
        http.Response.ContentLength = bytes.Length;
        return HttpMethods.IsHead(http.Request.Method)
            ? Task.CompletedTask : http.Response.Body.WriteAsync(bytes).AsTask();
    }

    /// <summary>Serves the page at the request's path; null if there is none.</summary>
    internal static Task? ServeAsync(IReadOnlyDictionary<string, PlainPage> pages, HttpContext http)
    {
        if (!pages.TryGetValue(http.Request.Path.Value ?? "", out var page))
        {
            return null;
        }
        if (page.IsAction)
        {
            return HttpMethods.IsPost(http.Request.Method)
                ? page.ServeAsync(http)
                : Write(http, StatusCodes.Status405MethodNotAllowed, Text, "Only POST here.\n");
        }
        return HttpMethods.IsGet(http.Request.Method) || HttpMethods.IsHead(http.Request.Method)
            ? page.ServeAsync(http)
            : Write(http, StatusCodes.Status405MethodNotAllowed, Text, "Only GET here.\n");
    }

    /// <summary>Answers a request for a path without a page.</summary>
    internal static Task NotFound(HttpContext http) =>
        Write(http, StatusCodes.Status404NotFound, Text, "404 page not found\n");
}
