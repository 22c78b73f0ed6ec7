using System.Globalization;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Synod.Api.Etcd.Direct;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using WatchRequest = Synod.Protocol.Etcd.WatchRequest;

namespace Synod.Api.Etcd.Watching;

/// <summary>The method <c>Watch</c>: a bidirectional stream until the client or the server ends it.</summary>
internal sealed class WatchMethod(GrpcService service, WatchStreams streams)
    : GrpcMethod(service, "Watch", BidirectionalStream)
{
    /// <summary>
    /// Tells a client whether it has the same history as before. The cluster id stays the same after a wipe.
    /// </summary>
    private const string OriginHeader = "synod-origin";

    private static readonly Action<object?> OnLeaderLost = static stream =>
        ((GrpcWatchStream)stream!).End(LeaderRequirement.Refusal);

    private static readonly Action<object?> OnDeadline = static stream =>
        ((GrpcWatchStream)stream!).End(GrpcTimeout.Exceeded);

    /// <inheritdoc/>
    public override async ValueTask<GrpcStatus> ServeAsync(HttpContext http, ApiContext context)
    {
        if (!Service.Leader.MayStayOpen(http.Request))
        {
            return Refuse(http, LeaderRequirement.Refusal);
        }
        var stream = streams.Open(context.Caller, context.Client);
        await using var lost = Service.Leader.LossFor(http.Request).UnsafeRegister(OnLeaderLost, stream);
        await using var late = context.Deadline.UnsafeRegister(OnDeadline, stream);
        using var ends = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, stream.Ending);
        GrpcResponse.Begin(http.Response);
        http.Response.Headers[OriginHeader] = Service.Options.Origin?.Invoke().ToString("x", CultureInfo.InvariantCulture);
        var writing = Task.CompletedTask;
        var status = GrpcStatus.Ok;
        try
        {
            var body = DirectBodyWriter.TryTakeOver(http) ?? http.Response.BodyWriter;
            // Some clients wait for the response headers before they send a request.
            await http.Response.BodyWriter.FlushAsync(ends.Token).ConfigureAwait(false);
            writing = stream.Outbox.WriteAllAsync(body, Sent, Service.Options.ClientReadMax, http.Abort, http.RequestAborted);
            status = await ReadAllAsync(http.Request.BodyReader, stream, context.Incoming, ends.Token)
                .ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stream.Ending.IsCancellationRequested)
        {
            status = stream.EndStatus;
        }
        finally
        {
            streams.Close(stream);
        }
        await writing.ConfigureAwait(false);
        GrpcResponse.End(http.Response, status, bodyBegun: true);
        return status;
    }

    /// <summary>
    /// Handles requests until the client disconnects or sends an invalid one. Events continue after the client's last
    /// request.
    /// </summary>
    private async Task<GrpcStatus> ReadAllAsync(
        PipeReader reader, GrpcWatchStream stream, IncomingBytes incoming, CancellationToken ends)
    {
        while (true)
        {
            var read = await reader.ReadAsync(ends).ConfigureAwait(false);
            var buffer = read.Buffer;
            GrpcStatus refusal;
            while (TakeRequest(
                WatchRequest.Parser, ref buffer, Service.Options.MessageBytesMax, read.IsCompleted, incoming.IsGzip,
                out refusal) is { } request)
            {
                stream.Handle(request);
            }
            refusal = refusal.IsOk && !incoming.TryHold(buffer.Length) ? EtcdErrors.TooManyRequests : refusal;
            reader.AdvanceTo(buffer.Start, buffer.End);
            if (!refusal.IsOk)
            {
                return refusal;
            }
            if (read.IsCompleted)
            {
                await Task.Delay(Timeout.InfiniteTimeSpan, ends).ConfigureAwait(false);
            }
            await stream.Outbox.RoomAsync(ends).ConfigureAwait(false);
        }
    }
}
