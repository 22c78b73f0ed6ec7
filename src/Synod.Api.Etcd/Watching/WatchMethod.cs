using System.Buffers;
using System.Globalization;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Synod.Api.Etcd.Direct;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using WatchRequest = Synod.Protocol.Etcd.WatchRequest;

namespace Synod.Api.Etcd.Watching;

/// <summary>The method <c>Watch</c>: a bidirectional stream until the client or the server ends it.</summary>
internal sealed class WatchMethod(LeaderRequirement leader, WatchStreams streams, EtcdApiOptions options)
    : GrpcMethod("etcdserverpb.Watch", "Watch", BidirectionalStream)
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
    public override bool WaitsForOthers => true;

    /// <inheritdoc/>
    public override async ValueTask<GrpcStatus> ServeAsync(HttpContext http, ApiContext context)
    {
        if (!leader.MayStayOpen(http.Request))
        {
            GrpcResponse.End(http.Response, LeaderRequirement.Refusal, bodyBegun: false);
            return LeaderRequirement.Refusal;
        }
        var stream = streams.Open(context.Caller);
        await using var lost = leader.LossFor(http.Request).UnsafeRegister(OnLeaderLost, stream);
        await using var late = context.Deadline.UnsafeRegister(OnDeadline, stream);
        using var ends = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, stream.Ending);
        GrpcResponse.Begin(http.Response);
        http.Response.Headers[OriginHeader] = options.Origin?.Invoke().ToString("x", CultureInfo.InvariantCulture);
        var writing = Task.CompletedTask;
        var status = GrpcStatus.Ok;
        try
        {
            var body = DirectBodyWriter.TryTakeOver(http) ?? http.Response.BodyWriter;
            // Some clients wait for the response headers before they send a request.
            await http.Response.BodyWriter.FlushAsync(ends.Token).ConfigureAwait(false);
            writing = stream.Outbox.WriteAllAsync(body, Sent, options.ClientReadMax, http.Abort, http.RequestAborted);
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
            var refusal = HandleAll(ref buffer, stream, read.IsCompleted, incoming.IsGzip)
                ?? (incoming.TryHold(buffer.Length) ? null : EtcdErrors.TooManyRequests);
            reader.AdvanceTo(buffer.Start, buffer.End);
            if (refusal is not null)
            {
                return refusal.Value;
            }
            if (read.IsCompleted)
            {
                await Task.Delay(Timeout.InfiniteTimeSpan, ends).ConfigureAwait(false);
            }
            await stream.Outbox.RoomAsync(ends).ConfigureAwait(false);
        }
    }

    private GrpcStatus? HandleAll(
        ref ReadOnlySequence<byte> buffer, GrpcWatchStream stream, bool isCompleted, bool isGzip)
    {
        while (true)
        {
            var verdict = GrpcFrame.TryTake(
                ref buffer, options.MessageBytesMax, out var message, out var length, isGzip);
            if (verdict == FrameVerdict.Incomplete && (!isCompleted || buffer.IsEmpty))
            {
                return null;
            }
            if (verdict != FrameVerdict.Message)
            {
                return GrpcFrame.Refusal(verdict, length, options.MessageBytesMax);
            }
            Received.Count(length);
            if (RequestParser.Parse(WatchRequest.Parser, message, out var refusal) is not { } request)
            {
                return refusal;
            }
            stream.Handle(request);
        }
    }
}
