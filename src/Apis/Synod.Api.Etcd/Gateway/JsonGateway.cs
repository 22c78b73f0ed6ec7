using System.Buffers;
using System.Collections.Frozen;
using Microsoft.AspNetCore.Http;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using Synod.Hosting.Http;

namespace Synod.Api.Etcd.Gateway;

/// <summary>
/// Serves the API as JSON over HTTP. Each request becomes an in-process gRPC call, so every method, including streams,
/// runs the same code with the same errors and metrics.
/// </summary>
internal sealed class JsonGateway
{
    /// <summary>The content type of responses.</summary>
    public const string Json = "application/json";

    /// <summary>
    /// The maximum length of a JSON value, divided by that of a message. Base64 adds a third, and names and quotes add
    /// more.
    /// </summary>
    private const int JsonBytesPerMessageByte = 2;

    private readonly AnswerBudget _answers;
    private readonly Lazy<FrozenDictionary<string, GatewayRoute>> _routes;
    private readonly GatewayRequests _requests;
    private readonly GatewayStreams _streams;
    private readonly WebSocketGateway _sockets;
    private readonly GatewayOrigins _origins;

    public JsonGateway(
        IReadOnlyList<GrpcMethod> methods, EtcdApiOptions options, AnswerBudget answers, AnswerBudget requests,
        CancellationToken closing)
    {
        _answers = answers;
        // The routes need the descriptors of all messages. Building them at once would slow the start of the node.
        _routes = new(() => GatewayRoutes.For(methods), LazyThreadSafetyMode.PublicationOnly);
        _requests = new GatewayRequests(options.MessageBytesMax * JsonBytesPerMessageByte, requests);
        _streams = new GatewayStreams(_requests, answers);
        _sockets = new WebSocketGateway(this, _requests, _streams, closing);
        _origins = new GatewayOrigins(options.OriginsAllowed);
    }

    /// <summary>Finds the route for a path.</summary>
    public bool TryFind(string path, out GatewayRoute route)
    {
        route = null!;
        return GatewayRoutes.HasPrefix(path) && _routes.Value.TryGetValue(path, out route!);
    }

    /// <summary>Answers requests that must not reach a method. Returns null if the call may start.</summary>
    public Task? Refusal(GatewayRoute route, HttpContext http)
    {
        if (!_origins.Allows(http.Request))
        {
            return Refuse(http, EtcdErrors.ForeignOrigin);
        }
        GatewayOrigins.AddCorsHeaders(http);
        if (HttpMethods.IsOptions(http.Request.Method))
        {
            http.Response.StatusCode = StatusCodes.Status204NoContent;
            return Task.CompletedTask; // This is a CORS preflight request.
        }
        if (!HttpMethods.IsPost(http.Request.Method) && !WebSocketGateway.IsWebSocketRequest(http))
        {
            return PlainPage.Write(http, StatusCodes.Status405MethodNotAllowed, "text/plain", "Method Not Allowed\n");
        }
        return route.Method is null
            ? Refuse(http, new(GrpcCode.Unimplemented, $"unknown service {route.Descriptor.Service.FullName}"))
            : null;
    }

    public async ValueTask<GrpcStatus> ServeAsync(GatewayRoute route, HttpContext http, ApiContext context)
    {
        if (WebSocketGateway.IsWebSocketRequest(http))
        {
            return await _sockets.ServeAsync(route, http, context).ConfigureAwait(false);
        }
        using var call = new InProcessCall(
            http, route.Method!.Path, _requests.ValueBytesMax, route.Descriptor.IsServerStreaming);
        var connection = new HttpBodyConnection(http);
        using var ends = context.Deadline.CanBeCanceled
            ? CancellationTokenSource.CreateLinkedTokenSource(connection.Aborted, context.Deadline)
            : null;
        var first = await _requests
            .ForwardNextAsync(connection, route, call.Requests, ends?.Token ?? connection.Aborted)
            .ConfigureAwait(false)
            ?? GatewayRequests.ForwardEmpty(call.Requests);
        if (first.IsOk && route.Descriptor.IsServerStreaming)
        {
            return await _streams.ServeAsync(route, connection, context, call).ConfigureAwait(false);
        }
        var status = first.IsOk
            ? await CallAsync(route, context, call, SendAsync, http.Abort).ConfigureAwait(false)
            : first;
        await (status.IsOk ? Task.CompletedTask : Refuse(http, status)).ConfigureAwait(false);
        return status;

        ValueTask SendAsync(ReadOnlyMemory<byte> json)
        {
            (http.Response.ContentType, http.Response.ContentLength) = (Json, json.Length);
            return new(AnswerPieces.WriteAsync(http, json));
        }
    }

    /// <summary>Runs a call with one response, and sends that as JSON. The caller must send an error.</summary>
    public async ValueTask<GrpcStatus> CallAsync(
        GatewayRoute route, ApiContext context, InProcessCall call, Func<ReadOnlyMemory<byte>, ValueTask> send,
        Action abort)
    {
        await call.Requests.CompleteAsync().ConfigureAwait(false);
        context.Answer.BytesMax = _answers.AnswerBytesMax / GatewayJson.MemoryPerMessageByte;
        var status = await route.Method!.ServeAsync(call.Http, context).ConfigureAwait(false);
        context.Answer.BytesMax = long.MaxValue;
        await call.CompleteAsync().ConfigureAwait(false);
        if (!status.IsOk)
        {
            return status;
        }
        var read = await call.Answers.ReadAtLeastAsync(int.MaxValue).ConfigureAwait(false);
        var buffer = read.Buffer;
        if (GrpcFrame.TryTake(ref buffer, int.MaxValue, out var message, out _) != FrameVerdict.Message)
        {
            throw new InvalidOperationException($"{route.Method.Path} returned OK without a response message.");
        }
        var json = new ArrayBufferWriter<byte>();
        var hasRoom = GatewayJson.TryWrite(message, route.Descriptor.OutputType, json, _answers);
        await call.Answers.CompleteAsync().ConfigureAwait(false);
        if (!hasRoom)
        {
            return EtcdErrors.AnswerTooLarge;
        }
        await (json.WrittenCount <= AnswerBudget.SmallBytes
            ? send(json.WrittenMemory).AsTask()
            : _streams.SendAsync(json, send, abort)).ConfigureAwait(false);
        return status;
    }

    /// <summary>Writes an error response.</summary>
    public static Task Refuse(HttpContext http, GrpcStatus status) =>
        PlainPage.Write(http, GatewayStatus.HttpOf(status.Code), Json, GatewayJson.Error(status));
}
