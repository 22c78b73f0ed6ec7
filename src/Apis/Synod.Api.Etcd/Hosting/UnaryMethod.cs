using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Synod.Api.Etcd.Coordination;
using Synod.Api.Etcd.Direct;
using Synod.Api.Etcd.Protocol;
using Synod.Api.Etcd.Streaming;
using Synod.Engine.Requests;

namespace Synod.Api.Etcd.Hosting;

/// <summary>A method with one request and one answer.</summary>
internal sealed class UnaryMethod(GrpcService service, string name, ParseRequest<IUnaryCall> begin)
    : GrpcMethod(service, name, Unary)
{
    /// <inheritdoc/>
    public override async ValueTask<GrpcStatus> ServeAsync(HttpContext http, ApiContext context)
    {
        var leader = Service.Leader;
        if (!(WaitsForOthers ? leader.MayStayOpen(http.Request) : leader.IsMet(http.Request)))
        {
            return Refuse(http, LeaderRequirement.Refusal);
        }
        var stall = leader.StallFor(this);
        if (stall.IsCancellationRequested)
        {
            return Refuse(http, LeaderRequirement.Stalled);
        }
        var (call, status) = await ReadRequestAsync(http, context, begin, context.Deadline).ConfigureAwait(false);
        if (context.IsDenied)
        {
            context.Subject = call?.Subject ?? default;
            return Refuse(http, EtcdErrors.Of(Failure.NotAllowed));
        }
        if (call is null)
        {
            return Refuse(http, status);
        }
        call.Caller = context.Caller;
        if (call is WaitingCall waiting)
        {
            waiting.Client = context.Client;
        }
        else if (call is WriteCall write)
        {
            write.AuditAs(context.Client);
        }
        var running = call.RunAsync(Service.Node);
        // A call that waits for other clients must end when its own client disconnects. Other calls end soon anyway.
        await using var gone = AbandonAt(call, GrpcStatus.Cancelled, call.MayWaitLong ? http.RequestAborted : default);
        // Clients take "no leader" as proof that nothing was changed, but a change may still take effect.
        await using var lost = AbandonAt(
            call, WaitsForOthers ? LeaderRequirement.Refusal : EtcdErrors.TimedOut,
            call.MayWaitLong ? leader.LossFor(http.Request) : default);
        await using var stalled = AbandonAt(call, LeaderRequirement.Stalled, stall);
        await using var late = AbandonAt(call, GrpcTimeout.Exceeded, context.Deadline);
        status = await running.ConfigureAwait(false);
        context.Subject = CallAudit.IsDenied(status) ? call.Subject : default;
        if (status.IsOk)
        {
            GrpcResponse.Begin(http.Response);
            CountSent(context.Caller, context.Answer.TotalLength - GrpcFrame.PrefixBytes);
            if (context.Answer.Streamed is not null)
            {
                CountUnread(http, context.Answer.UncountedBytes);
                await StreamAsync(http, context.Answer).ConfigureAwait(false);
            }
            else if (context.Answer.Length <= AnswerBudget.SmallBytes)
            {
                CountUnread(http, context.Answer.Length);
                http.Response.BodyWriter.Append(context.Answer.Written);
            }
            else
            {
                await context.Answers
                    .WaitForClientAsync(AnswerPieces.WriteAsync(http, context.Answer.WrittenMemory), http.Abort)
                    .ConfigureAwait(false);
            }
        }
        context.ResetAnswer(lost: call.IsAbandoned);
        GrpcResponse.End(http.Response, status, bodyBegun: status.IsOk);
        return status;
    }

    private static CancellationTokenRegistration AbandonAt(IUnaryCall call, GrpcStatus status, CancellationToken end) =>
        end.UnsafeRegister(_ => call.Abandon(status), null);

    private static void CountUnread(HttpContext http, int bytes)
    {
        if (http.Features.Get<IHttp2StreamIdFeature>() is { } stream)
        {
            http.Features.Get<IStreamHolder>()?.CountAnswer(stream.StreamId, bytes);
        }
    }

    private async Task StreamAsync(HttpContext http, PooledBuffer answer)
    {
        try
        {
            await new AnswerStream(Service.Node, piece => AnswerPieces.WriteAsync(http, piece), http.Abort)
                .SendAsync(answer).ConfigureAwait(false);
        }
        finally
        {
            answer.Return();
        }
    }
}
