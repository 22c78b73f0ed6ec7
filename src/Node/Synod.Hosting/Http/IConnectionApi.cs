using Microsoft.AspNetCore.Connections;

namespace Synod.Hosting.Http;

/// <summary>
/// A client protocol other than HTTP. Its connections count towards the limit of the <see cref="HttpHost"/>. The host
/// disposes the API before it closes the connections.
/// </summary>
internal interface IConnectionApi : IAsyncDisposable
{
    /// <summary>The scheme of the addresses, for example <c>redis</c>.</summary>
    string Scheme { get; }

    /// <summary>Where to listen: <c>scheme://host:port</c>, or <c>unix://</c> and the path of a socket file.</summary>
    IReadOnlyList<string> ListenUrls { get; }

    /// <summary>
    /// Whether the API's own reads and flushes use the socket, on the calling thread. This saves two thread switches
    /// per request. The API must flush all that it writes. Both operations throw an <see cref="IOException"/> if the
    /// connection is broken. Only they show a disconnect. See also <see cref="ConnectionThreads"/>.
    /// </summary>
    bool RunsInline => false;

    /// <summary>What a client above the limit of connections gets; nothing if the protocol has no such error.</summary>
    byte[] EncodeRefusal(string reason) => [];

    /// <summary>Serves a connection until it ends. The connection is closed after that.</summary>
    Task ServeAsync(ConnectionContext connection);
}
