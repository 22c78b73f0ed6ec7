using System.Net;
using Synod.Engine.Requests;

namespace Synod.Hosting.Http.InProcess;

/// <summary>
/// Sends the requests of an <see cref="HttpClient"/> to the APIs of a host in the same process. For an API they look
/// like requests over HTTP/2.
/// </summary>
/// <param name="apis">The APIs, in order.</param>
/// <param name="time">The only page that a client in this process needs.</param>
/// <param name="isStopped">Whether the host has stopped.</param>
/// <param name="caller">The user of requests without a token; null for none.</param>
internal sealed class InProcessHandler(
    IReadOnlyList<IHttpApi> apis, PlainPage? time, Func<bool> isStopped, Caller? caller) : HttpMessageHandler
{
    protected override Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (isStopped())
        {
            throw new HttpRequestException(HttpRequestError.ConnectionError, "the node has stopped");
        }
        var exchange = new InProcessExchange(request, cancellationToken);
        exchange.Exchange.Http.Features.Set(caller);
        foreach (var api in apis)
        {
            if (api.TryServe(exchange.Exchange) is { } serving)
            {
                return exchange.RunAsync(serving);
            }
        }
        if (time is not null && exchange.Exchange.Http.Request.Path.Value == TimePage.Path)
        {
            return exchange.RunAsync(time.ServeAsync(exchange.Exchange.Http));
        }
        exchange.Dispose();
        return Task.FromResult(new HttpResponseMessage(HttpStatusCode.NotFound) { RequestMessage = request });
    }
}
