using System.Net;
using Grpc.Core;
using Synod.Client.Etcd;

namespace Synod.Server.Actions;

/// <summary>Sends the request of <c>synod member drain</c> to the first endpoint that can take it.</summary>
internal sealed class DrainCall(
    IReadOnlyList<Uri> endpoints, TimeSpan timeout, ClientCredentials credentials, EndpointCheck check)
{
    /// <summary>Longer than a node with the usual timers waits for the drained member.</summary>
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(60);

    /// <summary>The request may be repeated at the next endpoint.</summary>
    /// <returns>The line for the operator.</returns>
    /// <exception cref="EtcdException">It was refused, or its result is unknown.</exception>
    public async Task<string> SendAsync(string id, bool isUndo, CancellationToken cancellation)
    {
        var path = $"/drain?member={id}{(isUndo ? "&undo=true" : "")}";
        List<EtcdException> failures = [];
        foreach (var endpoint in endpoints)
        {
            try
            {
                await check.AdmitAsync(endpoint, cancellation).ConfigureAwait(false);
                return await SendAsync(endpoint, path, cancellation).ConfigureAwait(false);
            }
            catch (EtcdException e) when (e.Status != StatusCode.FailedPrecondition)
            {
                failures.Add(e);
            }
        }
        throw failures.Find(static each => each.Outcome == RequestOutcome.Unknown) ?? failures[^1];
    }

    private async Task<string> SendAsync(Uri endpoint, string path, CancellationToken cancellation)
    {
        using var client = new EtcdClient([endpoint], timeout, credentials: credentials);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(AnswerTimeout + timeout);
        try
        {
            using var answer = await client.PostAsync(path, [], deadline.Token).ConfigureAwait(false);
            var text = (await answer.Content.ReadAsStringAsync(deadline.Token).ConfigureAwait(false)).Trim();
            if (!answer.IsSuccessStatusCode)
            {
                throw FailureOf(endpoint, answer.StatusCode, text);
            }
            return text;
        }
        catch (Exception e) when (
            e is HttpRequestException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            throw new EtcdException(StatusCode.Unavailable, RequestOutcome.Unknown, $"{endpoint.Authority}: no answer");
        }
    }

    private static EtcdException FailureOf(Uri endpoint, HttpStatusCode status, string text) => status switch
    {
        HttpStatusCode.Conflict or HttpStatusCode.Forbidden =>
            new(StatusCode.FailedPrecondition, RequestOutcome.NotDone, text),
        HttpStatusCode.GatewayTimeout => new(StatusCode.FailedPrecondition, RequestOutcome.Unknown, text),
        HttpStatusCode.NotFound => new(
            StatusCode.Unimplemented, RequestOutcome.NotDone,
            $"{endpoint.Authority}: it has no drain; is it a client port of Synod?"),
        _ => new(StatusCode.Unavailable, RequestOutcome.NotDone, $"{endpoint.Authority}: {text}"),
    };
}
