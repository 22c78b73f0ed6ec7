using System.Net.WebSockets;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.WebSockets;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;

namespace Synod.Api.Etcd.Gateway;

/// <summary>
/// Serves the gateway's paths over WebSockets, for browsers and other clients that cannot send more requests while they
/// receive a response. The messages are the same as in the bodies of a POST.
/// </summary>
internal sealed class WebSocketGateway(
    JsonGateway gateway, GatewayRequests requests, GatewayStreams streams, CancellationToken closing)
{
    /// <summary>
    /// Browsers cannot set headers for a WebSocket. They request this subprotocol instead, followed by the token.
    /// </summary>
    private const string TokenProtocol = "Bearer";

    /// <summary>An idle client gets a ping after this time, as over HTTP/2.</summary>
    private static readonly TimeSpan PingAfter = TimeSpan.FromSeconds(60);

    /// <summary>The socket is closed if the client does not answer the ping within this time.</summary>
    private static readonly TimeSpan PingTimeout = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan FirstRequestTimeout = TimeSpan.FromSeconds(60);

    // The middleware implements the opening handshake for HTTP/1.1 and HTTP/2. The next delegate of its pipeline does
    // nothing.
    private readonly WebSocketMiddleware _handshake = new(
        static _ => Task.CompletedTask, Options.Create(new WebSocketOptions()), NullLoggerFactory.Instance);

    /// <summary>Whether the request opens a WebSocket.</summary>
    public static bool IsWebSocketRequest(HttpContext http) =>
        (HttpMethods.IsGet(http.Request.Method)
            && string.Equals(http.Request.Headers.Upgrade, "websocket", StringComparison.OrdinalIgnoreCase))
        || http.Features.Get<IHttpExtendedConnectFeature>() is { IsExtendedConnect: true, Protocol: "websocket" };

    public async ValueTask<GrpcStatus> ServeAsync(GatewayRoute route, HttpContext http, ApiContext context)
    {
        await _handshake.Invoke(http).ConfigureAwait(false);
        if (!http.WebSockets.IsWebSocketRequest)
        {
            var malformed = new GrpcStatus(GrpcCode.InvalidArgument, "malformed WebSocket handshake");
            await JsonGateway.Refuse(http, malformed).ConfigureAwait(false);
            return malformed;
        }
        WebSocket socket;
        try
        {
            socket = await http.WebSockets.AcceptWebSocketAsync(Acceptance(http)).ConfigureAwait(false);
        }
        catch (InvalidOperationException)
        {
            await JsonGateway.Refuse(http, EtcdErrors.TooManyRequests).ConfigureAwait(false);
            return EtcdErrors.TooManyRequests;
        }
        using (socket)
        {
            using var connection = new WebSocketConnection(socket, requests.ValueBytesMax, closing);
            try
            {
                return await ServeConnectionAsync(route, http, context, connection).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
                when (context.Deadline.IsCancellationRequested && !connection.Aborted.IsCancellationRequested)
            {
                await connection.SendErrorAsync(GrpcTimeout.Exceeded).ConfigureAwait(false);
                return GrpcTimeout.Exceeded;
            }
            catch (Exception e) when (connection.Aborted.IsCancellationRequested
                && e is OperationCanceledException or WebSocketException or IOException)
            {
                return new GrpcStatus(GrpcCode.Cancelled, "the client disconnected");
            }
            finally
            {
                await connection.CloseAsync().ConfigureAwait(false);
            }
        }
    }

    private async ValueTask<GrpcStatus> ServeConnectionAsync(
        GatewayRoute route, HttpContext http, ApiContext context, WebSocketConnection connection)
    {
        using var call = new InProcessCall(
            http, route.Method!.Path, requests.ValueBytesMax, route.Descriptor.IsServerStreaming, connection.Aborted);
        GrpcStatus? first;
        using (var deadline = CancellationTokenSource.CreateLinkedTokenSource(connection.Aborted, context.Deadline))
        {
            deadline.CancelAfter(FirstRequestTimeout);
            try
            {
                first = await requests.ForwardNextAsync(connection, route, call.Requests, deadline.Token)
                    .ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (!context.Deadline.IsCancellationRequested)
            {
                return new GrpcStatus(GrpcCode.Cancelled, "the client disconnected, or sent no request in time");
            }
        }
        if (first is null)
        {
            return GrpcStatus.Ok; // The client closed the socket without a request.
        }
        if (first.Value.IsOk && route.Descriptor.IsServerStreaming)
        {
            return await streams.ServeAsync(route, connection, context, call).ConfigureAwait(false);
        }
        var status = first.Value.IsOk
            ? await gateway.CallAsync(route, context, call, connection.SendAsync, connection.Abort)
                .ConfigureAwait(false)
            : first.Value;
        if (!status.IsOk)
        {
            await connection.SendAsync(Encoding.UTF8.GetBytes(GatewayJson.Error(status))).ConfigureAwait(false);
        }
        return status;
    }

    private static WebSocketAcceptContext Acceptance(HttpContext http)
    {
        var acceptance = new WebSocketAcceptContext { KeepAliveInterval = PingAfter, KeepAliveTimeout = PingTimeout };
        if (http.WebSockets.WebSocketRequestedProtocols is [TokenProtocol, ..])
        {
            acceptance.SubProtocol = TokenProtocol;
        }
        return acceptance;
    }
}
