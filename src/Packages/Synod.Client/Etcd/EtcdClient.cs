using System.Runtime.CompilerServices;
using System.Text.Json;
using Grpc.Core;
using Synod.Primitives.Network;
using Synod.Protocol.Etcd;

namespace Synod.Client.Etcd;

/// <summary>
/// A client of the etcd v3 API with several endpoints. Each request goes to them in order until one answers, beginning
/// with the one that answered last. A change is sent to another endpoint only if it certainly had no effect before.
/// </summary>
internal sealed class EtcdClient : IDisposable
{
    // An established watch survives the restart of a whole cluster: it tries all endpoints at least this many times.
    private const int WatchRoundsMax = 30;

    // A proxy for gRPC may never answer a page. The first request must still have time after that wait.
    private const int PagesPerTimeout = 4;

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan PingDelay = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan WatchRetryDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan WatchRetryDelayMax = TimeSpan.FromSeconds(1);

    private readonly HttpClient _http;
    private readonly EndpointChannel[] _channels;
    private readonly TimeSpan _timeout;
    private readonly ClientCredentials _credentials;
    private volatile int _preferred;
    private volatile EndpointChannel? _admitted;

    /// <summary>Creates a client. It connects with the first request.</summary>
    /// <param name="endpoints">The servers, in order of preference.</param>
    /// <param name="timeout">The time limit for one request to one endpoint.</param>
    /// <param name="connections">Sends the requests; null for connections over the network.</param>
    /// <param name="credentials">The certificates and the login; null for none.</param>
    public EtcdClient(
        IReadOnlyList<Uri> endpoints, TimeSpan timeout, HttpMessageHandler? connections = null,
        ClientCredentials? credentials = null)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        ArgumentOutOfRangeException.ThrowIfZero(endpoints.Count, nameof(endpoints));
        _credentials = credentials ?? ClientCredentials.None;
        _http = new HttpClient(connections ?? CreateConnections(timeout)) { Timeout = Timeout.InfiniteTimeSpan };
        _channels = [.. endpoints.Select(endpoint => new EndpointChannel(_http, endpoint, timeout, _credentials))];
        _timeout = timeout;
    }

    /// <summary>
    /// Whether a server without a leader refuses requests and ends watches, so that they continue at another server.
    /// </summary>
    public bool RequiresLeader { get; init; }

    /// <summary>
    /// Runs before calls move to an endpoint, and before a watch uses a new stream. An <see cref="EtcdException"/>
    /// counts as a failure of that endpoint, and any other exception ends the request.
    /// </summary>
    public Func<Uri, Task>? Admit { get; set; }

    /// <summary>The endpoints, in order of preference.</summary>
    public IEnumerable<Uri> Endpoints => _channels.Select(channel => channel.Endpoint);

    /// <summary>Keeps all requests within the <see cref="HomeCluster"/>. Call it before the first one.</summary>
    public void StayInOneCluster()
    {
        var home = new HomeCluster([.. Endpoints], index => NameAtAsync(_channels[index]));
        foreach (var (index, channel) in _channels.Index())
        {
            channel.Guard = (limit, cancellation) => home.AdmitAsync(index, limit, cancellation);
        }
    }

    /// <summary>Reads a range of keys.</summary>
    public Task<RangeResponse> RangeAsync(RangeRequest request, CancellationToken cancellation) =>
        CallAnyAsync(
            (invoker, options) => new KV.KVClient(invoker).RangeAsync(request, options), isChange: false, cancellation);

    /// <summary>Writes a key.</summary>
    public Task<PutResponse> PutAsync(PutRequest request, CancellationToken cancellation) =>
        CallAnyAsync(
            (invoker, options) => new KV.KVClient(invoker).PutAsync(request, options), isChange: true, cancellation);

    /// <summary>Deletes a range of keys.</summary>
    public Task<DeleteRangeResponse> DeleteRangeAsync(DeleteRangeRequest request, CancellationToken cancellation) =>
        CallAnyAsync(
            (invoker, options) => new KV.KVClient(invoker).DeleteRangeAsync(request, options), isChange: true,
            cancellation);

    /// <summary>Lists the members of the cluster.</summary>
    public Task<MemberListResponse> MemberListAsync(CancellationToken cancellation) =>
        CallAnyAsync(
            (invoker, options) => new Cluster.ClusterClient(invoker).MemberListAsync(new MemberListRequest(), options),
            isChange: false, cancellation);

    /// <summary>Reads the status of the node at exactly this endpoint.</summary>
    public async Task<StatusResponse> StatusAsync(Uri endpoint, CancellationToken cancellation)
    {
        using var channel = new EndpointChannel(_http, endpoint, _timeout, _credentials);
        return await channel.CallAsync(
            (invoker, options) => new Maintenance.MaintenanceClient(invoker).StatusAsync(new StatusRequest(), options),
            cancellation).ConfigureAwait(false);
    }

    /// <summary>
    /// Reads the Synod version of the node at exactly this endpoint. It is null if the node reports none, as etcd does.
    /// </summary>
    public Task<string?> ProductVersionAsync(Uri endpoint, CancellationToken cancellation) =>
        ReadPageAsync(endpoint, "/version", static page => page.GetProperty("synod").GetString(), cancellation);

    /// <summary>The page of a node's state. Without <c>quick</c>, it can wait three seconds for proofs.</summary>
    internal string StatePath => _timeout < TimeSpan.FromSeconds(4) ? "/state?quick" : "/state";

    /// <summary>
    /// Reads a JSON page at exactly this endpoint. The result is null if the page or a field is missing.
    /// </summary>
    internal async Task<T?> ReadPageAsync<T>(
        Uri endpoint, string path, Func<JsonElement, T?> read, CancellationToken cancellation, TimeSpan? limit = null)
        where T : class
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(limit ?? _timeout);
        try
        {
            var page = await _http.GetByteArrayAsync(new Uri(_credentials.AddressOf(endpoint), path), deadline.Token)
                .ConfigureAwait(false);
            using var document = JsonDocument.Parse(page);
            return read(document.RootElement);
        }
        catch (Exception exception) when (
            exception is HttpRequestException or JsonException or InvalidOperationException or KeyNotFoundException ||
            (exception is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            return null;
        }
    }

    /// <summary>Requests a page at exactly this endpoint, without a login. The caller disposes the response.</summary>
    internal async Task<HttpResponseMessage> GetPageAsync(Uri endpoint, string path, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(_timeout);
        return await _http.GetAsync(new Uri(_credentials.AddressOf(endpoint), path), deadline.Token)
            .ConfigureAwait(false);
    }

    /// <summary>Reads a snapshot of the first endpoint's state, piece by piece.</summary>
    /// <exception cref="EtcdException">The stream broke. The pieces so far must be discarded.</exception>
    public async IAsyncEnumerable<SnapshotResponse> SnapshotAsync(
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        await foreach (var piece in _channels[0].SnapshotAsync(cancellation).ConfigureAwait(false))
        {
            yield return piece;
        }
    }

    /// <summary>Requests a page of the first endpoint, with the login. The caller disposes the response.</summary>
    internal Task<HttpResponseMessage> GetAsync(string path, CancellationToken cancellation) =>
        _channels[0].SendAsync(path, null, cancellation);

    /// <summary>Like <see cref="GetAsync"/>, with a body.</summary>
    internal Task<HttpResponseMessage> PostAsync(string path, byte[] json, CancellationToken cancellation) =>
        _channels[0].SendAsync(path, json, cancellation);

    /// <summary>Finds the endpoint whose node reports that it is the leader; null if there is none.</summary>
    /// <exception cref="EtcdException">None of the endpoints answered.</exception>
    public async Task<Uri?> FindLeaderAsync(CancellationToken cancellation)
    {
        var failures = new List<EtcdException>();
        foreach (var endpoint in Endpoints)
        {
            try
            {
                var status = await StatusAsync(endpoint, cancellation).ConfigureAwait(false);
                if (status.Leader != 0 && status.Leader == status.Header?.MemberId)
                {
                    return endpoint;
                }
            }
            catch (EtcdException exception)
            {
                failures.Add(exception);
            }
        }
        return failures.Count < _channels.Length ? null : throw Combine(failures);
    }

    /// <summary>
    /// Watches a range of keys. After a broken connection the watch resumes at the next endpoint, so every event
    /// arrives once and in order. The first response has <c>Created</c> set. A new watch fails when all endpoints
    /// failed once; an established one retries for a while. With <c>eachCreated</c>, every new stream repeats
    /// <c>Created</c>, and that action gets its headers before.
    /// </summary>
    /// <exception cref="EtcdException">All endpoints failed one after the other.</exception>
    public async IAsyncEnumerable<WatchResponse> WatchAsync(
        WatchCreateRequest create, [EnumeratorCancellation] CancellationToken cancellation,
        Action<Metadata>? eachCreated = null)
    {
        ArgumentNullException.ThrowIfNull(create);
        create = create.Clone();
        var failures = new List<EtcdException>();
        var created = false;
        for (var index = _preferred; ; index = (index + 1) % _channels.Length)
        {
            var responses = _channels[index]
                .WatchAsync(create, RequiresLeader, eachCreated, cancellation).GetAsyncEnumerator(cancellation);
            await using (responses.ConfigureAwait(false))
            {
                while (true)
                {
                    try
                    {
                        if (!await responses.MoveNextAsync().ConfigureAwait(false))
                        {
                            break;
                        }
                        if (Admit is not null && responses.Current.Created)
                        {
                            await Admit(_channels[index].Endpoint).ConfigureAwait(false);
                        }
                    }
                    catch (EtcdException exception)
                    {
                        failures.Add(exception);
                        break;
                    }
                    failures.Clear();
                    var response = responses.Current;
                    create.StartRevision = NextRevision(create.StartRevision, response);
                    if (!response.Created || !created || response.Canceled || eachCreated is not null)
                    {
                        created = true;
                        yield return response;
                    }
                }
            }
            if (failures.Count >= _channels.Length * (created ? WatchRoundsMax : 1))
            {
                throw Combine(failures.GetRange(failures.Count - _channels.Length, _channels.Length));
            }
            if (created)
            {
                var delay = WatchRetryDelay * failures.Count;
                await Task.Delay(delay < WatchRetryDelayMax ? delay : WatchRetryDelayMax, cancellation)
                    .ConfigureAwait(false);
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var channel in _channels)
        {
            channel.Dispose();
        }
        _http.Dispose();
    }

    /// <summary>
    /// The revision at which a watch continues after this response. All events of one revision arrive in one response,
    /// because no request asks for fragments.
    /// </summary>
    public static long NextRevision(long revision, WatchResponse response)
    {
        if (response.Events.Count > 0)
        {
            return response.Events[^1].Kv.ModRevision + 1;
        }
        // A response without events reports progress: there are no events up to its revision.
        var isProgress = !response.Created && !response.Canceled;
        return response.Header is { } header && (isProgress || (response.Created && revision == 0))
            ? Math.Max(revision, header.Revision + 1)
            : revision;
    }

    /// <summary>Renews a lease. The time to live in the answer is 0 if the lease has ended.</summary>
    public Task<LeaseKeepAliveResponse> KeepAliveAsync(long lease, TimeSpan timeout, CancellationToken cancellation) =>
        TryAllAsync(channel => channel.KeepAliveAsync(lease, timeout, cancellation), isChange: false);

    /// <summary>Calls a method with one request and one answer.</summary>
    /// <param name="method">Starts the call.</param>
    /// <param name="isChange">Whether the call may change something, so that it must not run twice.</param>
    /// <param name="cancellation">Ends the call.</param>
    /// <param name="timeout">Returns the time limit for the next endpoint; null for that of the client.</param>
    public Task<T> CallAnyAsync<T>(
        Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> method, bool isChange, CancellationToken cancellation,
        Func<TimeSpan>? timeout = null) =>
        TryAllAsync(channel => channel.CallAsync(method, cancellation, timeout?.Invoke(), RequiresLeader), isChange);

    private async Task<ClusterName> NameAtAsync(EndpointChannel channel)
    {
        var id = await channel.ClusterIdAsync().ConfigureAwait(false);
        var mark = await ReadPageAsync(
            channel.Endpoint, "/identity", static page => page.GetProperty("cluster").GetString(), default,
            _timeout / PagesPerTimeout).ConfigureAwait(false);
        return new ClusterName(id, mark?.Contains('/', StringComparison.Ordinal) == true ? mark : null);
    }

    private SocketsHttpHandler CreateConnections(TimeSpan timeout) => new()
    {
        UseProxy = false,
        AllowAutoRedirect = false,
        ConnectCallback = Connector.ConnectHttpAsync,
        SslOptions = _credentials.TlsOptions(),
        // The time includes the TLS handshake, which is slow on a busy machine.
        ConnectTimeout = _credentials.RequiresTls && timeout / 2 > ConnectTimeout ? timeout / 2 : ConnectTimeout,
        // Otherwise watches could use all streams of the connection and block the renewals of leases.
        EnableMultipleHttp2Connections = true,
        // A watch can be silent for hours. Pings detect a server that is down.
        KeepAlivePingDelay = PingDelay,
        KeepAlivePingTimeout = PingDelay,
        KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
    };

    private async Task<T> TryAllAsync<T>(Func<EndpointChannel, Task<T>> call, bool isChange)
    {
        var failures = new List<EtcdException>();
        var first = _preferred;
        for (var i = 0; i < _channels.Length; i++)
        {
            var index = (first + i) % _channels.Length;
            try
            {
                if (Admit is not null && _admitted != _channels[index])
                {
                    await Admit(_channels[index].Endpoint).ConfigureAwait(false);
                    _admitted = _channels[index];
                }
                var answer = await call(_channels[index]).ConfigureAwait(false);
                _preferred = index;
                return answer;
            }
            catch (EtcdException exception) when (exception.IsServerFailure)
            {
                // The next request avoids this endpoint, also if this one cannot be repeated.
                Interlocked.CompareExchange(ref _preferred, (index + 1) % _channels.Length, index);
                if (isChange && exception.Outcome == RequestOutcome.Unknown)
                {
                    throw;
                }
                failures.Add(exception);
            }
        }
        throw Combine(failures);
    }

    private static EtcdException Combine(List<EtcdException> failures)
    {
        var outcome = failures.TrueForAll(failure => failure.Outcome == RequestOutcome.NotDone)
            ? RequestOutcome.NotDone
            : RequestOutcome.Unknown;
        return new EtcdException(failures[^1].Status, outcome,
            string.Join("; ", failures.Select(failure => failure.Message)));
    }
}
