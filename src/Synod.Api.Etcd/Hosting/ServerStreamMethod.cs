using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Synod.Api.Etcd.Coordination;
using Synod.Api.Etcd.Protocol;

namespace Synod.Api.Etcd.Hosting;

/// <summary>A method with one request and many answers.</summary>
internal abstract class ServerStreamMethod<T>(
    string service, string name, MessageParser<T> parser, LeaderRequirement leader, int bytesMax,
    CancellationToken closing)
    : GrpcMethod(service, name, ServerStream)
    where T : class, IMessage<T>
{
    /// <summary>Whether a call begins although it requires a leader, and there is none.</summary>
    protected virtual bool BeginsWithoutLeader => false;

    /// <summary>Some clients wait for the response headers before they send a request.</summary>
    protected virtual bool SendsHeadersFirst => false;

    /// <inheritdoc/>
    public sealed override async ValueTask<GrpcStatus> ServeAsync(HttpContext http, ApiContext context)
    {
        if (!BeginsWithoutLeader && !leader.MayStayOpen(http.Request))
        {
            return Refuse(http, LeaderRequirement.Refusal);
        }
        using var ends = new StreamEnd(http, context, leader, closing);
        GrpcResponse.Begin(http.Response);
        if (SendsHeadersFirst)
        {
            await http.Response.BodyWriter.FlushAsync(http.RequestAborted).ConfigureAwait(false);
        }
        GrpcStatus status;
        try
        {
            (var request, status) = await ReadRequestAsync(http, context.Incoming, ends.Token).ConfigureAwait(false);
            if (request is not null)
            {
                status = await AnswerAsync(request, http, context, ends.Token).ConfigureAwait(false);
            }
        }
        catch (CallRefusedException refused)
        {
            status = refused.Status;
        }
        catch (OperationCanceledException) when (!http.RequestAborted.IsCancellationRequested)
        {
            status = ends.Status.IsOk ? EtcdErrors.ServerStopped : ends.Status;
        }
        context.ResetAnswer(lost: false);
        GrpcResponse.End(http.Response, status, bodyBegun: true);
        return status;
    }

    /// <summary>Sends the answers with <see cref="SendAsync"/>, and returns the status of the call.</summary>
    protected abstract Task<GrpcStatus> AnswerAsync(
        T request, HttpContext http, ApiContext context, CancellationToken ends);

    protected async Task SendAsync(IMessage message, HttpContext http, PooledBuffer answer, CancellationToken ends)
    {
        answer.Clear();
        AnswerWriter.Frame(answer, message);
        Sent.Count(answer.Length - GrpcFrame.PrefixBytes);
        http.Response.BodyWriter.Append(answer.Written);
        await http.Response.BodyWriter.FlushAsync(ends).ConfigureAwait(false);
    }

    /// <returns>The request, or null and the reason for its refusal.</returns>
    private async Task<(T? Request, GrpcStatus Status)> ReadRequestAsync(
        HttpContext http, IncomingBytes incoming, CancellationToken ends)
    {
        var reader = http.Request.BodyReader;
        while (true)
        {
            var read = await reader.ReadAsync(ends).ConfigureAwait(false);
            var buffer = read.Buffer;
            var verdict = GrpcFrame.TryTake(ref buffer, bytesMax, out var message, out var length, incoming.IsGzip);
            if (verdict == FrameVerdict.Incomplete && !read.IsCompleted)
            {
                if (!incoming.TryHold(read.Buffer.Length))
                {
                    return (null, EtcdErrors.TooManyRequests);
                }
                reader.AdvanceTo(read.Buffer.Start, read.Buffer.End);
                continue;
            }
            if (verdict != FrameVerdict.Message)
            {
                return (null, GrpcFrame.Refusal(verdict, length, bytesMax));
            }
            incoming.Release();
            Received.Count(length);
            var request = RequestParser.Parse(parser, message, out var status);
            reader.AdvanceTo(buffer.Start);
            return (request, status);
        }
    }
}
