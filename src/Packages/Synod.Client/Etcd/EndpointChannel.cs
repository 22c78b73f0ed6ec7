using System.Globalization;
using System.Runtime.CompilerServices;
using Grpc.Core;
using Grpc.Net.Client;
using Synod.Protocol.Etcd;

namespace Synod.Client.Etcd;

/// <summary>A gRPC channel to one endpoint. Every failure is an <see cref="EtcdException"/>.</summary>
internal sealed class EndpointChannel(HttpClient http, Uri endpoint, TimeSpan timeout, ClientCredentials credentials)
    : IDisposable
{
    // A channel that gets an HttpClient reports the HttpRequestError. A channel that gets a handler reports only a
    // SocketException. etcd does not limit the length of an answer, so the client does not either.
    private readonly GrpcChannel _channel = GrpcChannel.ForAddress(
        credentials.AddressOf(endpoint), new GrpcChannelOptions { HttpClient = http, MaxReceiveMessageSize = null });

    private readonly EndpointLogin _login = new(credentials, timeout);

    private static readonly Metadata s_requiresLeader = new() { { "hasleader", "true" } };

    private volatile bool _hasAnswered;

    public Uri Endpoint { get; } = endpoint;

    /// <summary>Runs before each request with its time limit, and throws to refuse it.</summary>
    public Func<TimeSpan, CancellationToken, Task>? Guard { get; set; }

    /// <summary>Asks without the <see cref="Guard"/>. A server without a leader fails.</summary>
    /// <returns>0 if the server refuses the question, as a proxy may do.</returns>
    public async Task<ulong> ClusterIdAsync()
    {
        try
        {
            return await TranslateAsync(
                async () =>
                {
                    var headers = await LogInAsync(requiresLeader: true, timeout, default).ConfigureAwait(false);
                    using var call = new Cluster.ClusterClient(_channel)
                        .MemberListAsync(new MemberListRequest(), headers, DateTime.UtcNow + timeout);
                    return (await call.ConfigureAwait(false)).Header?.ClusterId ?? 0;
                },
                default).ConfigureAwait(false);
        }
        catch (EtcdException e) when (!e.IsServerFailure)
        {
            return 0;
        }
    }

    public Task<LeaseKeepAliveResponse> KeepAliveAsync(long lease, TimeSpan limit, CancellationToken cancellation) =>
        TranslateAsync(
            async () =>
            {
                var deadline = DateTime.UtcNow + limit;
                var headers = await HeadersAsync(requiresLeader: true, limit, cancellation).ConfigureAwait(false);
                using var call = new Lease.LeaseClient(_channel).LeaseKeepAlive(headers, deadline, cancellation);
                await WriteAsync(call.RequestStream, new LeaseKeepAliveRequest { ID = lease }, cancellation)
                    .ConfigureAwait(false);
                return await call.ResponseStream.MoveNext(cancellation).ConfigureAwait(false)
                    ? call.ResponseStream.Current
                    : throw new RpcException(Status.DefaultSuccess);
            },
            cancellation);

    public Task<T> CallAsync<T>(
        Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> method, CancellationToken cancellation,
        TimeSpan? limit = null, bool requiresLeader = false) =>
        TranslateAsync(
            async () =>
            {
                var deadline = DateTime.UtcNow + (limit ?? timeout);
                var headers = await HeadersAsync(requiresLeader, limit ?? timeout, cancellation).ConfigureAwait(false);
                var options = new CallOptions(headers, deadline, cancellation);
                using var call = method(_channel.CreateCallInvoker(), options);
                return await call.ConfigureAwait(false);
            },
            cancellation);

    public async IAsyncEnumerable<SnapshotResponse> SnapshotAsync(
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        var headers = await HeadersAsync(requiresLeader: false, timeout, cancellation).ConfigureAwait(false);
        using var call = new Maintenance.MaintenanceClient(_channel)
            .Snapshot(new SnapshotRequest(), headers, cancellationToken: cancellation);
        do
        {
            yield return await NextAsync(call.ResponseStream, cancellation).ConfigureAwait(false);
        }
        while (call.ResponseStream.Current.RemainingBytes > 0);
        // etcd does not count the hash, which follows the last piece.
        while (await TranslateAsync(() => call.ResponseStream.MoveNext(cancellation), cancellation)
            .ConfigureAwait(false))
        {
            yield return call.ResponseStream.Current;
        }
    }

    public async IAsyncEnumerable<WatchResponse> WatchAsync(
        WatchCreateRequest create, bool requiresLeader, Action<Metadata>? created,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        var headers = await HeadersAsync(requiresLeader, timeout, cancellation).ConfigureAwait(false);
        using var call = new Watch.WatchClient(_channel).Watch(headers, cancellationToken: cancellation);
        await TranslateAsync(
            async () =>
            {
                await WriteAsync(call.RequestStream, new WatchRequest { CreateRequest = create }, cancellation)
                    .ConfigureAwait(false);
                return true;
            },
            cancellation).ConfigureAwait(false);
        while (true)
        {
            var response = await NextAsync(call.ResponseStream, cancellation).ConfigureAwait(false);
            if (response.Created)
            {
                created?.Invoke(await call.ResponseHeadersAsync.ConfigureAwait(false));
            }
            yield return response.Canceled && _login.TryDiscardToken(response.CancelReason)
                ? throw Failure(StatusCode.Unavailable, RequestOutcome.NotDone, response.CancelReason)
                : response;
        }
    }

    /// <summary>
    /// Requests a page that is not gRPC, with the login. With JSON it is a POST. The caller disposes the response.
    /// </summary>
    public async Task<HttpResponseMessage> SendAsync(string path, byte[]? json, CancellationToken cancellation)
    {
        var headers = await HeadersAsync(requiresLeader: false, timeout, cancellation).ConfigureAwait(false);
        var token = headers?.GetValue("token");
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(credentials.AddressOf(Endpoint), path));
        request.Headers.Authorization = token is null ? null : new("Bearer", token);
        request.Headers.Add("Sec-Synod-Command", "1"); // It shows that this is no page, so any host name may be used.
        if (json is not null)
        {
            request.Method = HttpMethod.Post;
            request.Content = new ByteArrayContent(json) { Headers = { ContentType = new("application/json") } };
        }
        try
        {
            var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation)
                .ConfigureAwait(false);
            _hasAnswered = true;
            return response;
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            throw Translate(new Status(StatusCode.Unavailable, "", e));
        }
    }

    public void Dispose() => _channel.Dispose();

    private static async Task WriteAsync<T>(IClientStreamWriter<T> requests, T request, CancellationToken cancellation)
    {
        try
        {
            await requests.WriteAsync(request, cancellation).ConfigureAwait(false);
        }
        catch (ObjectDisposedException closed)
        {
            // The server has ended the call early. Callers would conclude that this client is disposed.
            throw new IOException("The stream of the call is closed.", closed);
        }
    }

    private async ValueTask<Metadata?> HeadersAsync(bool requiresLeader, TimeSpan limit, CancellationToken cancellation)
    {
        if (Guard is not null)
        {
            await Guard(limit, cancellation).ConfigureAwait(false);
        }
        return await LogInAsync(requiresLeader, limit, cancellation).ConfigureAwait(false);
    }

    /// <summary>Logs in if that is needed. After a failure the request itself has not been sent.</summary>
    private async ValueTask<Metadata?> LogInAsync(bool requiresLeader, TimeSpan limit, CancellationToken cancellation)
    {
        var headers = requiresLeader ? s_requiresLeader : null;
        try
        {
            var token = credentials.User.Length == 0
                ? ""
                : await _login.TokenAsync(_channel).WaitAsync(limit, cancellation).ConfigureAwait(false);
            return token.Length == 0 ? headers : [.. headers ?? Metadata.Empty, new Metadata.Entry("token", token)];
        }
        catch (Exception e) when (e is RpcException or TimeoutException)
        {
            var failure = Translate((e as RpcException)?.Status ?? new Status(StatusCode.DeadlineExceeded, ""));
            throw new EtcdException(failure.Status, RequestOutcome.NotDone, failure.Message);
        }
    }

    private Task<T> NextAsync<T>(IAsyncStreamReader<T> responses, CancellationToken cancellation) =>
        TranslateAsync(
            async () => await responses.MoveNext(cancellation).ConfigureAwait(false)
                ? responses.Current
                : throw new RpcException(Status.DefaultSuccess),
            cancellation);

    private async Task<T> TranslateAsync<T>(Func<Task<T>> call, CancellationToken cancellation)
    {
        try
        {
            var answer = await call().ConfigureAwait(false);
            _hasAnswered = true;
            return answer;
        }
        catch (RpcException exception)
        {
            cancellation.ThrowIfCancellationRequested();
            throw Translate(exception.Status, exception.Trailers);
        }
        catch (Exception exception) when (exception is IOException or OperationCanceledException)
        {
            // A write to a stream can fail before the call has a status.
            cancellation.ThrowIfCancellationRequested();
            throw Translate(new Status(StatusCode.Unavailable, "", exception));
        }
    }

    private EtcdException Translate(Status status, Metadata? trailers = null)
    {
        if (status.StatusCode == StatusCode.DeadlineExceeded)
        {
            var seconds = timeout.TotalSeconds.ToString("0.###", CultureInfo.InvariantCulture);
            return Failure(StatusCode.DeadlineExceeded, RequestOutcome.Unknown, $"no answer within {seconds} s");
        }
        if (status.StatusCode == StatusCode.OK)
        {
            return Failure(StatusCode.Unavailable, RequestOutcome.Unknown, "the server ended the stream");
        }
        if (status.DebugException is { } cause)
        {
            var reason = credentials.AddressOf(Endpoint).Scheme == Uri.UriSchemeHttps
                ? ConnectionFailure.DescribeSecure(cause, credentials.HasCertificate)
                : ConnectionFailure.DescribePlain(cause, _hasAnswered);
            return ConnectionFailure.FailedToConnect(cause)
                ? Failure(StatusCode.Unavailable, RequestOutcome.NotDone, "cannot connect: " + reason)
                : Failure(StatusCode.Unavailable, RequestOutcome.Unknown, "the connection broke: " + reason);
        }
        if (_login.TryDiscardToken(status.Detail))
        {
            // The caller repeats such a request, and the next attempt logs in.
            return Failure(StatusCode.Unavailable, RequestOutcome.NotDone, status.Detail);
        }
        var outcome = OutcomeOf(status, trailers);
        if (status.Detail.StartsWith("Bad gRPC response", StringComparison.Ordinal))
        {
            return Failure(status.StatusCode, outcome, status.Detail + "; is this an etcd endpoint?");
        }
        var message = status.Detail.Length > 0 ? status.Detail : status.StatusCode.ToString();
        return new EtcdException(status.StatusCode, outcome, message);
    }

    // A server validates a request and looks for a leader before it proposes the change. An error from these checks
    // therefore means that nothing was changed.
    private static RequestOutcome OutcomeOf(Status status, Metadata? trailers) => status.StatusCode switch
    {
        _ when trailers?.GetValue("synod-outcome") == "not-done" => RequestOutcome.NotDone,
        StatusCode.Unavailable when status.Detail == "etcdserver: no leader" => RequestOutcome.NotDone,
        StatusCode.Unavailable when status.Detail.Contains("not part of a cluster", StringComparison.Ordinal) =>
            RequestOutcome.NotDone,
        _ when status.Detail.Contains("was carried out", StringComparison.Ordinal) => RequestOutcome.Unknown,
        // etcd also gives this error for the changes that fill its store, although it makes them. Synod never does.
        _ when status.Detail.EndsWith("database space exceeded", StringComparison.Ordinal) => RequestOutcome.Unknown,
        StatusCode.Cancelled or StatusCode.Unknown or StatusCode.DeadlineExceeded or StatusCode.Internal
            or StatusCode.Unavailable or StatusCode.DataLoss => RequestOutcome.Unknown,
        _ => RequestOutcome.NotDone,
    };

    private EtcdException Failure(StatusCode status, RequestOutcome outcome, string message) =>
        new(status, outcome, $"{Endpoint.Authority}: {message.ReplaceLineEndings(" ")}");
}
