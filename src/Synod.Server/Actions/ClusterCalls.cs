using System.Net;
using Grpc.Core;
using Synod.Client.Etcd;

namespace Synod.Server.Actions;

/// <summary>The calls of one command to the client port. Each failure is an <see cref="EtcdException"/>.</summary>
internal sealed class ClusterCalls(
    EtcdClient client, TimeSpan timeout, ClientCredentials credentials, EndpointCheck check,
    CancellationToken cancellation)
{
    private const int AnswerBytesMax = 1 << 20;

    public IEnumerable<Uri> Endpoints => client.Endpoints;

    /// <summary>The message in an error of S3, or null.</summary>
    public static string? MessageIn(string body) =>
        body.Split(["<Message>", "</Message>"], StringSplitOptions.None) is [_, var message, _]
            ? WebUtility.HtmlDecode(message)
            : null;

    public Task<T> ReadAsync<T>(Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> call) =>
        client.CallAnyAsync(call, isChange: false, cancellation);

    public Task<T> ChangeAsync<T>(Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> call) =>
        client.CallAnyAsync(call, isChange: true, cancellation);

    public async Task<T> ReadAtAsync<T>(Uri endpoint, Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> call)
    {
        await check.AdmitAsync(endpoint, cancellation).ConfigureAwait(false);
        using var one = new EtcdClient([endpoint], timeout, credentials: credentials);
        return await one.CallAnyAsync(call, isChange: false, cancellation).ConfigureAwait(false);
    }

    /// <summary>Runs an operation such as <c>access-keys/list</c> at the first endpoint that serves S3.</summary>
    public async Task<string> AdministerS3Async(string operation, params (string Name, string? Value)[] parameters)
    {
        var query = parameters.Where(static each => each.Value is not null)
            .Select(static each => $"{each.Name}={Uri.EscapeDataString(each.Value!)}");
        var path = $"/s3/{operation}?{string.Join('&', query)}";
        List<EtcdException> failures = [];
        foreach (var endpoint in Endpoints)
        {
            try
            {
                await check.AdmitAsync(endpoint, cancellation).ConfigureAwait(false);
                return await PostAsync(endpoint, path).ConfigureAwait(false);
            }
            catch (EtcdException e) when (e.Outcome == RequestOutcome.NotDone && e.Status != StatusCode.InvalidArgument)
            {
                failures.Add(e);
            }
        }
        throw failures[0];
    }

    private async Task<string> PostAsync(Uri endpoint, string path)
    {
        using var one = new EtcdClient([endpoint], timeout, credentials: credentials);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(timeout);
        try
        {
            using var answer = await one.PostAsync(path, [], deadline.Token).ConfigureAwait(false);
            await answer.Content.LoadIntoBufferAsync(AnswerBytesMax, deadline.Token).ConfigureAwait(false);
            var body = await answer.Content.ReadAsStringAsync(deadline.Token).ConfigureAwait(false);
            if (answer.IsSuccessStatusCode)
            {
                return body;
            }
            throw ((int)answer.StatusCode, MessageIn(body)) switch
            {
                ( >= 500, var text) => Failure(StatusCode.Unavailable, RequestOutcome.Unknown, text ?? "it has failed"),
                (_, { } text) => Failure(StatusCode.InvalidArgument, RequestOutcome.NotDone, text),
                _ => Failure(
                    StatusCode.Unimplemented, RequestOutcome.NotDone,
                    "it does not serve S3 (--listen-s3-urls)"),
            };
        }
        catch (Exception e) when (
            e is HttpRequestException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            throw Failure(StatusCode.Unavailable, RequestOutcome.Unknown, "no answer");
        }

        EtcdException Failure(StatusCode status, RequestOutcome outcome, string text) =>
            new(status, outcome, $"{endpoint.Authority}: {text}");
    }
}
