using Microsoft.AspNetCore.Http;

namespace Synod.Hosting.Http;

/// <summary>
/// A request and its response. Kestrel reuses the object for later requests of the same connection or HTTP/2 stream, so
/// that a busy connection allocates nothing for it.
/// </summary>
internal sealed class HttpExchange
{
    /// <summary>The request and its response.</summary>
    public DefaultHttpContext Http { get; } = new();

    /// <summary>
    /// Buffers that the API keeps for its next request. Another API may have stored its own object here: check the
    /// type.
    /// </summary>
    public object? State { get; set; }
}
