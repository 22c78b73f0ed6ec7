using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Synod.Hosting.Threads;
using Synod.Transport.Tls;

namespace Synod.Hosting.Http;

/// <summary>The addresses of an <see cref="IConnectionApi"/>.</summary>
internal sealed class ConnectionEndpoint
{
    private readonly List<ListenAddress> _listening = [];

    internal ConnectionEndpoint(
        IConnectionApi api, KestrelServerOptions kestrel, TlsEndpoint? tls, SocketPoller? poller)
    {
        Api = api;
        foreach (var url in api.ListenUrls)
        {
            // The API never calls the next delegate, which would be the HTTP server.
            _listening.Add(KestrelSetup.Listen(
                kestrel, url, api.Scheme, tls, listen => listen.Use(_ => ServeAsync),
                isOnDemand: api.RunsInline, poller));
        }
    }

    /// <summary>Where the API is served.</summary>
    public IReadOnlyList<string> Addresses => [.. _listening.Select(static address => address.Url)];

    internal IConnectionApi Api { get; }

    internal IReadOnlyList<ListenAddress> Listening => _listening;

    private Task ServeAsync(ConnectionContext connection) => connection.Features.Get<ConnectionRefusal>() is { } refusal
        ? ConnectionRefusal.AnswerAsync(connection.Transport, Api.EncodeRefusal(refusal.Reason))
        : Api.ServeAsync(connection);
}
