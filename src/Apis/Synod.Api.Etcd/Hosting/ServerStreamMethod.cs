using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Synod.Api.Etcd.Protocol;
using Synod.Hosting.Audit;

namespace Synod.Api.Etcd.Hosting;

/// <summary>A method with one request and many answers.</summary>
internal sealed class ServerStreamMethod<T>(
    GrpcService service, string name, MessageParser<T> parser,
    Func<T, ApiContext, CancellationToken, IAsyncEnumerable<IMessage>> answersOf)
    : StreamMethod(service, name, ServerStream)
    where T : class, IMessage<T>
{
    /// <summary>Some clients wait for the response headers before they send a request.</summary>
    public bool SendsHeadersFirst { get; init; }

    /// <summary>What a request concerns, for the audit line after a denial.</summary>
    public Func<T, AuditObject>? SubjectOf { get; init; }

    /// <inheritdoc/>
    protected override async Task<GrpcStatus> RunAsync(HttpContext http, ApiContext context, StreamEnd ends)
    {
        var (body, answer) = (http.Response.BodyWriter, context.Answer);
        if (SendsHeadersFirst)
        {
            await body.FlushAsync(http.RequestAborted).ConfigureAwait(false);
        }
        var (request, refusal) =
            await ReadRequestAsync(http, context, RequestParser.Of(parser), ends.Token).ConfigureAwait(false);
        if (request is null)
        {
            return refusal;
        }
        context.Subject = SubjectOf?.Invoke(request) ?? default;
        await foreach (var message in answersOf(request, context, ends.Token).ConfigureAwait(false))
        {
            answer.Clear();
            AnswerWriter.Frame(answer, message);
            CountSent(context.Caller, answer.Length - GrpcFrame.PrefixBytes);
            body.Append(answer.Written);
            var flushing = body.FlushAsync(ends.Token).AsTask();
            if (WaitsForOthers && answer.IsCounted)
            {
                // Such a stream can stay open for days, so it must not keep memory that other clients need.
                await ((Task)context.Answers.WaitForClientAsync(flushing, http.Abort))
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // The wait below throws the failure.
                answer.Return();
            }
            await flushing.ConfigureAwait(false);
        }
        return GrpcStatus.Ok;
    }
}
