using System.Collections.Frozen;
using System.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Synod.Api.Etcd.Gateway;
using Synod.Api.Etcd.Protocol;
using Synod.Engine.Requests;
using Synod.Hosting.Http;

namespace Synod.Api.Etcd.Hosting;

/// <summary>Selects the method for a request: gRPC by path, then the JSON gateway.</summary>
internal sealed class RequestDispatcher(
    IReadOnlyList<GrpcMethod> methods, JsonGateway gateway, RequestLimits limits, CallAdmission admission,
    EtcdApiOptions options, TimeProvider time, ILogger logger)
{
    private readonly FrozenDictionary<string, GrpcMethod> _methods =
        methods.ToFrozenDictionary(method => method.Path, StringComparer.Ordinal);

    /// <summary>See <see cref="IHttpApi.TryServe"/>.</summary>
    public Task? TryServe(HttpExchange exchange)
    {
        var http = exchange.Http;
        var path = http.Request.Path.Value ?? "";
        if (GrpcResponse.IsGrpc(http.Request.ContentType))
        {
            if (!HttpProtocol.IsHttp2(http.Request.Protocol))
            {
                return PlainPage.Write(
                    http, StatusCodes.Status400BadRequest, PlainPage.Text, "gRPC needs HTTP/2.\n");
            }
            if (HttpMethods.IsPost(http.Request.Method) && _methods.TryGetValue(path, out var method))
            {
                return ServeAsync(method, null, http, ContextOf(exchange));
            }
            GrpcResponse.End(http.Response, Unimplemented(path), bodyBegun: false);
            return Task.CompletedTask;
        }
        if (!options.ServesJson || !gateway.TryFind(path, out var route))
        {
            return null;
        }
        return gateway.Refusal(route, http) ?? ServeAsync(route.Method!, route, http, ContextOf(exchange));
    }

    private ApiContext ContextOf(HttpExchange exchange) => exchange.State as ApiContext
        ?? (ApiContext)(exchange.State = new ApiContext(limits.Answers, limits.Requests, exchange.Http.Abort));

    private async Task ServeAsync(GrpcMethod method, GatewayRoute? route, HttpContext http, ApiContext context)
    {
        method.CountStart();
        var started = Stopwatch.GetTimestamp();
        var ending = new GrpcStatus(GrpcCode.Internal, "");
        var isEntered = limits.Calls.TryEnter(method.WaitsForOthers);
        var isTimeoutValid = TryBeginDeadline(http, out var deadline);
        context.Deadline = deadline?.Token ?? CancellationToken.None;
        try
        {
            var encoding = route is null ? http.Request.Headers[GzipMessage.Header].ToString() : "";
            context.Incoming.IsGzip = encoding == GzipMessage.Gzip;
            var refusal = !isEntered ? EtcdErrors.TooManyOpenCalls
                : !isTimeoutValid ? GrpcTimeout.Malformed
                : encoding is "" or GzipMessage.Identity or GzipMessage.Gzip ? GrpcStatus.Ok
                : RefuseEncoding(http.Response);
            if (!refusal.IsOk)
            {
                ending = refusal;
                await RefuseAsync(http, route, refusal).ConfigureAwait(false);
                return;
            }
            var login = await admission.AdmitAsync(method.Audience, http, route is not null).ConfigureAwait(false);
            (context.Caller, context.Subject) = (login.Caller, default);
            context.Client = admission.AuditOf(login.Caller, http.Connection.RemoteIpAddress);
            context.IsDenied = login.Failure == Failure.NotAllowed && method is UnaryMethod { Audience: Audience.Root }
                && !WebSocketGateway.IsWebSocketRequest(http);
            var early = context.IsDenied ? null : login.Failure;
            var status = early is { } failure ? EtcdErrors.Of(failure)
                : route is null ? await method.ServeAsync(http, context).ConfigureAwait(false)
                : await gateway.ServeAsync(route, http, context).ConfigureAwait(false);
            ending = status;
            _ = CallAudit.IsDenied(status) && context.Client.Denied(method.Name, context.Subject);
            if (early is not null)
            {
                await RefuseAsync(http, route, status).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
            when (context.Deadline.IsCancellationRequested && !http.RequestAborted.IsCancellationRequested)
        {
            ending = GrpcTimeout.Exceeded;
            await RefuseAsync(http, route, GrpcTimeout.Exceeded).ConfigureAwait(false);
        }
#pragma warning disable CA1031 // An exception ends only this call. It is logged if it is a bug.
        catch (Exception e)
#pragma warning restore CA1031
        {
            context.ResetAnswer(lost: true);
            if (await ClientGone.IsAsync(e, ClientGone.Grace, http.RequestAborted).ConfigureAwait(false))
            {
                ending = GrpcStatus.Cancelled;
                return;
            }
            await RefuseAsync(http, route, method.StatusAfter(e, logger)).ConfigureAwait(false);
        }
        finally
        {
            context.Incoming.Release();
            if (isEntered)
            {
                limits.Calls.Leave(method.WaitsForOthers);
            }
            method.CountEnd(ending, Stopwatch.GetElapsedTime(started));
            if (deadline is not null)
            {
                await deadline.DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    private static GrpcStatus RefuseEncoding(HttpResponse response)
    {
        response.Headers[GzipMessage.AcceptHeader] = $"{GzipMessage.Identity},{GzipMessage.Gzip}";
        return new(GrpcCode.Unimplemented, "grpc: this encoding is not supported, send gzip or identity");
    }

    private bool TryBeginDeadline(HttpContext http, out CallDeadline? deadline)
    {
        var isGiven = http.Request.Headers.TryGetValue(GrpcTimeout.Header, out var text);
        deadline = isGiven && GrpcTimeout.TryParse(text.ToString(), out var timeout)
            ? new CallDeadline(http, timeout, options.ClientReadMax, time)
            : null;
        return !isGiven || deadline is not null;
    }

    private static Task RefuseAsync(HttpContext http, GatewayRoute? route, GrpcStatus status)
    {
        if (route is null)
        {
            GrpcResponse.End(http.Response, status, bodyBegun: http.Response.HasStarted);
            return Task.CompletedTask;
        }
        return http.Response.HasStarted ? Task.CompletedTask : JsonGateway.Refuse(http, status);
    }

    private GrpcStatus Unimplemented(string path)
    {
        var slash = path.LastIndexOf('/');
        if (slash <= 0 || path[0] != '/')
        {
            return new(GrpcCode.Unimplemented, $"malformed method name: {path}");
        }
        var service = path[1..slash];
        return new(GrpcCode.Unimplemented, _methods.Values.Any(method => method.Service.Name == service)
            ? $"unknown method {path[(slash + 1)..]} for service {service}"
            : $"unknown service {service}");
    }
}
