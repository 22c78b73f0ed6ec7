using Microsoft.AspNetCore.Http;
using Synod.Api.Etcd.Coordination;
using Synod.Api.Etcd.Protocol;

namespace Synod.Api.Etcd.Hosting;

/// <summary>A method with many answers.</summary>
internal abstract class StreamMethod(GrpcService service, string name, string type) : GrpcMethod(service, name, type)
{
    /// <summary>Whether a call begins although it requires a leader, and there is none.</summary>
    public bool BeginsWithoutLeader { get; init; }

    /// <inheritdoc/>
    public sealed override async ValueTask<GrpcStatus> ServeAsync(HttpContext http, ApiContext context)
    {
        if (!BeginsWithoutLeader && !Service.Leader.MayStayOpen(http.Request))
        {
            return Refuse(http, LeaderRequirement.Refusal);
        }
        using var ends = new StreamEnd(http, context, Service, this);
        GrpcResponse.Begin(http.Response);
        GrpcStatus status;
        try
        {
            status = await RunAsync(http, context, ends).ConfigureAwait(false);
        }
        catch (CallRefusedException refused)
        {
            status = refused.Status;
        }
        catch (OperationCanceledException) when (ends.HasReason)
        {
            status = ends.Status;
        }
        context.ResetAnswer(lost: false);
        GrpcResponse.End(http.Response, status, bodyBegun: true);
        return status;
    }

    /// <summary>Reads the requests and sends the answers. Returns the status of the call.</summary>
    protected abstract Task<GrpcStatus> RunAsync(HttpContext http, ApiContext context, StreamEnd ends);

    /// <summary>
    /// Passes requests to <c>take</c> until the last one, an invalid one, or the end of the stream. Between two reads
    /// it waits for <c>pause</c>, which learns whether the client has sent its last request.
    /// </summary>
    protected async Task<GrpcStatus> ReadAllAsync<T>(
        HttpContext http, ApiContext context, StreamEnd ends, ParseRequest<T> parse, Func<T, ValueTask> take,
        Func<bool, ValueTask>? pause = null)
    {
        var (reader, incoming, bytesMax) = (http.Request.BodyReader, context.Incoming, Service.Options.MessageBytesMax);
        var status = GrpcStatus.Ok;
        try
        {
            for (var isLast = false; status.IsOk && !isLast;)
            {
                var read = await reader.ReadAsync(ends.Token).ConfigureAwait(false);
                (var buffer, isLast) = (read.Buffer, read.IsCompleted);
                while (status.IsOk && !buffer.IsEmpty)
                {
                    var verdict = GrpcFrame.TryTake(ref buffer, bytesMax, out var bytes, out var size, incoming.IsGzip);
                    if (verdict == FrameVerdict.Incomplete && !isLast)
                    {
                        break;
                    }
                    (var request, status) = verdict == FrameVerdict.Message
                        ? Parse(bytes, context, parse)
                        : (default, GrpcFrame.Refusal(verdict, size, bytesMax));
                    if (request is not null)
                    {
                        await take(request).ConfigureAwait(false);
                    }
                }
                status = status.IsOk && !incoming.TryHold(buffer.Length) ? EtcdErrors.TooManyRequests : status;
                reader.AdvanceTo(buffer.Start, buffer.End);
                if (status.IsOk && pause is not null)
                {
                    await pause(isLast).ConfigureAwait(false);
                }
            }
            return status;
        }
        catch (OperationCanceledException) when (ends.HasReason)
        {
            return ends.Status;
        }
    }
}
