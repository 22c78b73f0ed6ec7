using System.Globalization;
using Microsoft.AspNetCore.Http;
using Synod.Api.Etcd.Direct;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using WatchRequest = Synod.Protocol.Etcd.WatchRequest;

namespace Synod.Api.Etcd.Watching;

/// <summary>The method <c>Watch</c>: a bidirectional stream until the client or the server ends it.</summary>
internal sealed class WatchMethod(GrpcService service, WatchStreams streams)
    : StreamMethod(service, "Watch", BidirectionalStream)
{
    /// <summary>
    /// Tells a client whether it has the same history as before. The cluster id stays the same after a wipe.
    /// </summary>
    private const string OriginHeader = "synod-origin";

    /// <inheritdoc/>
    protected override async Task<GrpcStatus> RunAsync(HttpContext http, ApiContext context, StreamEnd ends)
    {
        http.Response.Headers[OriginHeader] =
            Service.Options.Origin?.Invoke().ToString("x", CultureInfo.InvariantCulture);
        var stream = streams.Open(context, ends);
        Task writing;
        GrpcStatus status;
        try
        {
            var body = DirectBodyWriter.TryTakeOver(http) ?? http.Response.BodyWriter;
            // Some clients wait for the response headers before they send a request.
            await http.Response.BodyWriter.FlushAsync(ends.Token).ConfigureAwait(false);
            var caller = context.Caller;
            writing = stream.Outbox.WriteAllAsync(
                body, bytes => CountSent(caller, bytes), http.Abort, http.RequestAborted);
            status = await ReadAllAsync(http, context, ends, RequestParser.Of(WatchRequest.Parser), Handle, Pause)
                .ConfigureAwait(false);
        }
        finally
        {
            streams.Close(stream);
        }
        await writing.ConfigureAwait(false);
        return status;

        ValueTask Handle(WatchRequest request)
        {
            stream.Handle(request);
            return default;
        }

        // Events continue after the client's last request.
        ValueTask Pause(bool isAfterLast) =>
            isAfterLast ? new(Task.Delay(Timeout.InfiniteTimeSpan, ends.Token)) : stream.Outbox.RoomAsync(ends.Token);
    }
}
