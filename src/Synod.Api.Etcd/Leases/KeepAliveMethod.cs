using System.IO.Pipelines;
using System.Threading.Channels;
using Microsoft.AspNetCore.Http;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using Synod.Api.Etcd.Services;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Leases;

/// <summary>
/// The method <c>LeaseKeepAlive</c>: reads renewals and responds in the same order. Up to <see cref="PendingMax"/>
/// renewals run at the same time; then reading pauses until responses are sent.
/// </summary>
internal sealed class KeepAliveMethod(GrpcService service, LeaseRenewals renewals, ApiIdentity identity)
    : GrpcMethod(service, "LeaseKeepAlive", BidirectionalStream)
{
    /// <summary>The maximum number of unanswered renewals in one stream.</summary>
    public const int PendingMax = 4096;

    /// <inheritdoc/>
    public override async ValueTask<GrpcStatus> ServeAsync(HttpContext http, ApiContext context)
    {
        if (!Service.Leader.MayStayOpen(http.Request))
        {
            return Refuse(http, LeaderRequirement.Refusal);
        }
        using var ends = new StreamEnd(http, context, Service.Leader, Service.Closing);
        GrpcResponse.Begin(http.Response);
        // Some clients wait for the response headers before they send a request.
        await http.Response.BodyWriter.FlushAsync(http.RequestAborted).ConfigureAwait(false);
        var pending = Channel.CreateBounded<PendingRenewal>(
            new BoundedChannelOptions(PendingMax) { SingleReader = true, SingleWriter = true });
        var writing = WriteAllAsync(pending.Reader, http.Response.BodyWriter, context.Answer, ends);
        var status = GrpcStatus.Ok;
        try
        {
            status = await ReadAllAsync(http.Request.BodyReader, pending.Writer, context, ends.Token)
                .ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!http.RequestAborted.IsCancellationRequested)
        {
            status = ends.Status; // If the writer has cancelled the call, it returns its reason below.
        }
        finally
        {
            pending.Writer.TryComplete();
        }
        var written = await writing.ConfigureAwait(false);
        status = written.IsOk ? status : written;
        context.ResetAnswer(lost: false);
        GrpcResponse.End(http.Response, status, bodyBegun: true);
        return status;
    }

    private async Task<GrpcStatus> ReadAllAsync(
        PipeReader reader, ChannelWriter<PendingRenewal> pending, ApiContext context, CancellationToken ends)
    {
        while (true)
        {
            var read = await reader.ReadAsync(ends).ConfigureAwait(false);
            var buffer = read.Buffer;
            GrpcStatus refusal;
            while (TakeRequest(
                LeaseKeepAliveRequest.Parser, ref buffer, Service.Options.MessageBytesMax, read.IsCompleted,
                context.Incoming.IsGzip, out refusal) is { ID: var id })
            {
                var renewal = renewals.RenewAsync(id, context.Caller);
                await pending.WriteAsync(new PendingRenewal(id, renewal), ends).ConfigureAwait(false);
            }
            if (refusal.IsOk && !context.Incoming.TryHold(buffer.Length))
            {
                refusal = EtcdErrors.TooManyRequests;
            }
            reader.AdvanceTo(buffer.Start, buffer.End);
            if (!refusal.IsOk || read.IsCompleted)
            {
                return refusal;
            }
        }
    }

    private async Task<GrpcStatus> WriteAllAsync(
        ChannelReader<PendingRenewal> pending, PipeWriter output, PooledBuffer frames, StreamEnd ends)
    {
        while (await pending.WaitToReadAsync(CancellationToken.None).ConfigureAwait(false))
        {
            frames.Clear();
            while (pending.TryPeek(out var next) && (frames.Length == 0 || next.Renewal.IsCompleted))
            {
                Renewal renewal;
                long seconds;
                try
                {
                    renewal = await next.Renewal.WaitAsync(ends.Token).ConfigureAwait(false);
                    var isInTime = renewals.TryGetSecondsLeft(renewal, out seconds);
                    if (!isInTime && frames.Length > 0)
                    {
                        break; // Send the finished responses before the next renewal.
                    }
                    while (!isInTime)
                    {
                        renewal = await renewals.RenewAsync(next.Id).WaitAsync(ends.Token).ConfigureAwait(false);
                        isInTime = renewals.TryGetSecondsLeft(renewal, out seconds);
                    }
                }
                catch (OperationCanceledException)
                {
                    // Without a leader, a renewal ends only after its own timeout, which can exceed the time to live.
                    return ends.Status;
                }
                pending.TryRead(out _);
                if (!renewal.Status.IsOk)
                {
                    await ends.CancelAsync().ConfigureAwait(false);
                    return renewal.Status;
                }
                var before = frames.Length;
                AnswerWriter.Frame(frames, new LeaseKeepAliveResponse
                {
                    Header = identity.Now.Header(renewal.Revision),
                    ID = next.Id,
                    TTL = seconds,
                });
                Sent.Count(frames.Length - before - GrpcFrame.PrefixBytes);
            }
            output.Append(frames.Written);
            var flush = await output.FlushAsync(CancellationToken.None).ConfigureAwait(false);
            if (flush.IsCompleted)
            {
                await ends.CancelAsync().ConfigureAwait(false);
                break;
            }
        }
        return GrpcStatus.Ok;
    }

    private readonly record struct PendingRenewal(long Id, Task<Renewal> Renewal);
}
