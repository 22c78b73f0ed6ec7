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
internal sealed class RequestDispatcher
{
    private readonly FrozenDictionary<string, GrpcMethod> _methods;
    private readonly FrozenSet<string> _services;
    private readonly JsonGateway _gateway;
    private readonly RequestLimits _limits;
    private readonly CallAdmission _admission;
    private readonly EtcdApiOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;

    public RequestDispatcher(
        IReadOnlyList<GrpcMethod> methods, JsonGateway gateway, RequestLimits limits, CallAdmission admission,
        EtcdApiOptions options, TimeProvider time, ILogger logger)
    {
        _methods = methods.ToFrozenDictionary(method => method.Path, StringComparer.Ordinal);
        _services = methods.Select(method => method.Service.Name).ToFrozenSet(StringComparer.Ordinal);
        _gateway = gateway;
        _limits = limits;
        _admission = admission;
        _options = options;
        _time = time;
        _logger = logger;
    }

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
        if (!_options.ServesJson || !_gateway.TryFind(path, out var route))
        {
            return null;
        }
        return _gateway.Refusal(route, http) ?? ServeAsync(route.Method!, route, http, ContextOf(exchange));
    }

    private ApiContext ContextOf(HttpExchange exchange)
    {
        if (exchange.State is ApiContext context)
        {
            return context;
        }
        context = new ApiContext(_limits.Answers, _limits.Requests, exchange.Http.Abort);
        exchange.State = context;
        return context;
    }

    private async Task ServeAsync(GrpcMethod method, GatewayRoute? route, HttpContext http, ApiContext context)
    {
        method.CountStart();
        var started = Stopwatch.GetTimestamp();
        var code = GrpcCode.Internal;
        var isEntered = _limits.Calls.TryEnter(method.WaitsForOthers);
        var isTimeoutValid = TryBeginDeadline(http, out var deadline);
        context.Deadline = deadline?.Token ?? CancellationToken.None;
        try
        {
            if (!isEntered || !isTimeoutValid)
            {
                var refusal = isEntered ? GrpcTimeout.Malformed : OpenCalls.Refusal;
                code = refusal.Code;
                await RefuseAsync(http, route, refusal).ConfigureAwait(false);
                return;
            }
            var encoding = route is null ? http.Request.Headers[GzipMessage.Header].ToString() : "";
            context.Incoming.IsGzip = encoding == GzipMessage.Gzip;
            if (encoding is not ("" or GzipMessage.Identity or GzipMessage.Gzip))
            {
                code = GrpcCode.Unimplemented;
                http.Response.Headers[GzipMessage.AcceptHeader] = $"{GzipMessage.Identity},{GzipMessage.Gzip}";
                await RefuseAsync(http, route, new(code, "grpc: this encoding is not supported, send gzip or identity"))
                    .ConfigureAwait(false);
                return;
            }
            var login = await _admission.AdmitAsync(method.Audience, http, route is not null).ConfigureAwait(false);
            (context.Caller, context.Subject) = (login.Caller, default);
            context.Client = _admission.AuditOf(login.Caller, http.Connection.RemoteIpAddress);
            context.IsDenied = login.Failure == Failure.NotAllowed && method is UnaryMethod { Audience: Audience.Root }
                && !WebSocketGateway.IsWebSocketRequest(http);
            var early = context.IsDenied ? null : login.Failure;
            var status = early is { } failure ? EtcdErrors.Of(failure)
                : route is null ? await method.ServeAsync(http, context).ConfigureAwait(false)
                : await _gateway.ServeAsync(route, http, context).ConfigureAwait(false);
            code = status.Code;
            _ = CallAudit.IsDenied(status) && context.Client.Denied(method.Name, context.Subject);
            if (early is not null)
            {
                await RefuseAsync(http, route, status).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
            when (context.Deadline.IsCancellationRequested && !http.RequestAborted.IsCancellationRequested)
        {
            code = GrpcTimeout.Exceeded.Code;
            await RefuseAsync(http, route, GrpcTimeout.Exceeded).ConfigureAwait(false);
        }
#pragma warning disable CA1031 // An exception ends only this call. It is logged if it is a bug.
        catch (Exception e)
#pragma warning restore CA1031
        {
            context.ResetAnswer(lost: true);
            if (await ClientGone.IsAsync(e, ClientGone.Grace, http.RequestAborted).ConfigureAwait(false))
            {
                code = GrpcCode.Cancelled;
                return;
            }
            await RefuseAsync(http, route, method.StatusAfter(e, _logger)).ConfigureAwait(false);
        }
        finally
        {
            context.Incoming.Release();
            if (isEntered)
            {
                _limits.Calls.Leave(method.WaitsForOthers);
            }
            method.CountEnd(code, Stopwatch.GetElapsedTime(started));
            if (deadline is not null)
            {
                await deadline.DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    private bool TryBeginDeadline(HttpContext http, out CallDeadline? deadline)
    {
        var isGiven = http.Request.Headers.TryGetValue(GrpcTimeout.Header, out var text);
        deadline = isGiven && GrpcTimeout.TryParse(text.ToString(), out var timeout)
            ? new CallDeadline(http, timeout, _options.ClientReadMax, _time)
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
        return new(GrpcCode.Unimplemented, _services.Contains(service)
            ? $"unknown method {path[(slash + 1)..]} for service {service}"
            : $"unknown service {service}");
    }
}
