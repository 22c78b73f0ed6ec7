using Microsoft.AspNetCore.Http;
using Synod.Api.Etcd.Hosting;

namespace Synod.Api.Etcd.Streaming;

/// <summary>The method <c>RangeStream</c>. It reads the next keys when the client has taken the earlier ones.</summary>
internal sealed class RangeStreamMethod(GrpcService service, ParseRequest<RangeParts> begin)
    : StreamMethod(service, "RangeStream", ServerStream)
{
    /// <inheritdoc/>
    protected override async Task<GrpcStatus> RunAsync(HttpContext http, ApiContext context, StreamEnd ends)
    {
        var (begun, status) = await ReadRequestAsync(http, context, begin, ends.Token).ConfigureAwait(false);
        if (begun is null)
        {
            return status;
        }
        using var parts = begun;
        context.Subject = parts.Subject;
        try
        {
            while (status.IsOk && !parts.HasEnded)
            {
                ends.Token.ThrowIfCancellationRequested();
                status = await SendNextAsync(http, context, parts).ConfigureAwait(false);
            }
            return status;
        }
        finally
        {
            context.Answer.Return();
        }
    }

    private async Task<GrpcStatus> SendNextAsync(HttpContext http, ApiContext context, RangeParts parts)
    {
        var answer = context.Answer;
        answer.Clear();
        var call = parts.Next(answer);
        call.Caller = context.Caller;
        var status = await call.RunAsync(Service.Node).ConfigureAwait(false);
        if (!status.IsOk || answer.Length == 0)
        {
            return status;
        }
        CountSent(context.Caller, answer.TotalLength - GrpcFrame.PrefixBytes);
        var stream = new AnswerStream(Service.Node, piece => AnswerPieces.WriteAsync(http, piece), http.Abort);
        return await stream.SendAsync(answer).ConfigureAwait(false) ? GrpcStatus.Ok : GrpcStatus.Cancelled;
    }
}
