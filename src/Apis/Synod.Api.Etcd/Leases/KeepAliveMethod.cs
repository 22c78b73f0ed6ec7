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
    : StreamMethod(service, "LeaseKeepAlive", BidirectionalStream)
{
    /// <summary>The maximum number of unanswered renewals in one stream.</summary>
    public const int PendingMax = 4096;

    /// <inheritdoc/>
    protected override async Task<GrpcStatus> RunAsync(HttpContext http, ApiContext context, StreamEnd ends)
    {
        // Some clients wait for the response headers before they send a request.
        await http.Response.BodyWriter.FlushAsync(http.RequestAborted).ConfigureAwait(false);
        var pending = Channel.CreateBounded<PendingRenewal>(
            new BoundedChannelOptions(PendingMax) { SingleReader = true, SingleWriter = true });
        var writing = WriteAllAsync(pending.Reader, http.Response.BodyWriter, context, ends);
        GrpcStatus status;
        try
        {
            status = await ReadAllAsync(http, context, ends, RequestParser.Of(LeaseKeepAliveRequest.Parser), Renew)
                .ConfigureAwait(false);
        }
        finally
        {
            pending.Writer.TryComplete();
        }
        return await writing.ConfigureAwait(false) is { IsOk: false } failure ? failure : status;

        ValueTask Renew(LeaseKeepAliveRequest request) =>
            pending.Writer.WriteAsync(new(request.ID, renewals.RenewAsync(request.ID, context.Caller)), ends.Token);
    }

    private async Task<GrpcStatus> WriteAllAsync(
        ChannelReader<PendingRenewal> pending, PipeWriter output, ApiContext context, StreamEnd ends)
    {
        var frames = context.Answer;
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
                    ends.End(renewal.Status);
                    return renewal.Status;
                }
                var before = frames.Length;
                AnswerWriter.Frame(frames, new LeaseKeepAliveResponse
                {
                    Header = identity.Now.Header(renewal.Revision),
                    ID = next.Id,
                    TTL = seconds,
                });
                CountSent(context.Caller, frames.Length - before - GrpcFrame.PrefixBytes);
            }
            output.Append(frames.Written);
            var flush = await output.FlushAsync(CancellationToken.None).ConfigureAwait(false);
            if (flush.IsCompleted)
            {
                ends.End(GrpcStatus.Cancelled);
                break;
            }
        }
        return GrpcStatus.Ok;
    }

    private readonly record struct PendingRenewal(long Id, Task<Renewal> Renewal);
}
