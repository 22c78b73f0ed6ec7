using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;

namespace Synod.Api.Console.Files;

/// <summary>A static file. Browsers cache it and ask whether it has changed, so an upgrade shows at once.</summary>
internal sealed class SiteFile(string name, Func<byte[]> read)
{
    /// <summary>The server copies each write. Small writes limit the memory for a client that does not read.</summary>
    private const int WriteBytesMax = 32 * 1024;

    private readonly Lazy<byte[]> _bytes = new(read);
    private string? _tag;

    public byte[] Bytes => _bytes.Value;

    private string ContentType => Path.GetExtension(name) switch
    {
        ".html" => "text/html; charset=utf-8",
        ".css" => "text/css; charset=utf-8",
        ".js" => "text/javascript; charset=utf-8",
        ".svg" => "image/svg+xml",
        ".wasm" => "application/wasm",
        _ => "application/octet-stream",
    };

    public async Task ServeAsync(HttpContext http)
    {
        var response = http.Response;
        response.Headers.ETag = _tag ??= $"\"{Convert.ToHexString(SHA256.HashData(Bytes))}\"";
        response.Headers.CacheControl = "no-cache";
        if (http.Request.Headers.IfNoneMatch == _tag)
        {
            response.StatusCode = StatusCodes.Status304NotModified;
            return;
        }
        response.ContentType = ContentType;
        response.ContentLength = Bytes.Length;
        for (var at = 0; at < Bytes.Length && !HttpMethods.IsHead(http.Request.Method); at += WriteBytesMax)
        {
            await response.Body.WriteAsync(Bytes.AsMemory(at, Math.Min(WriteBytesMax, Bytes.Length - at)))
                .ConfigureAwait(false);
        }
    }
}
