using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Synod.Api.Etcd.Coordination;
using Synod.Api.Etcd.Protocol;

namespace Synod.Api.Etcd.Hosting;

/// <summary>A method with one request and many answers.</summary>
internal sealed class ServerStreamMethod<T>(
    GrpcService service, string name, MessageParser<T> parser,
    Func<T, ApiContext, CancellationToken, IAsyncEnumerable<IMessage>> answersOf)
    : GrpcMethod(service, name, ServerStream)
    where T : class, IMessage<T>
{
    /// <summary>Whether a call begins although it requires a leader, and there is none.</summary>
    public bool BeginsWithoutLeader { get; init; }

    /// <summary>Some clients wait for the response headers before they send a request.</summary>
    public bool SendsHeadersFirst { get; init; }

    /// <inheritdoc/>
    public override async ValueTask<GrpcStatus> ServeAsync(HttpContext http, ApiContext context)
    {
        if (!BeginsWithoutLeader && !Service.Leader.MayStayOpen(http.Request))
        {
            return Refuse(http, LeaderRequirement.Refusal);
        }
        using var ends = new StreamEnd(http, context, Service.Leader, Service.Closing);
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
                await foreach (var message in answersOf(request, context, ends.Token).ConfigureAwait(false))
                {
                    await SendAsync(message, http, context.Answer, ends.Token).ConfigureAwait(false);
                }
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

    private async Task SendAsync(IMessage message, HttpContext http, PooledBuffer answer, CancellationToken ends)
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
        var (reader, bytesMax) = (http.Request.BodyReader, Service.Options.MessageBytesMax);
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
