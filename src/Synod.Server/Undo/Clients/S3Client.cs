using System.Globalization;
using System.Net;
using System.Xml;
using System.Xml.Linq;
using Synod.Api.S3;
using Synod.Api.S3.Protocol;
using Synod.Api.S3.Signatures;
using Synod.Client.Etcd;
using Synod.Hosting.Cluster;
using Synod.Primitives.Network;
using Synod.Server.Actions;
using Synod.Server.CommandLine;

namespace Synod.Server.Undo.Clients;

/// <summary>A request to S3.</summary>
/// <param name="Method">The method.</param>
/// <param name="Path">The bucket and the key, not escaped.</param>
internal sealed record S3Request(HttpMethod Method, string Path)
{
    public (string Name, string Value)[] Query { get; init; } = [];

    /// <summary>With names in small letters, and values in printable ASCII.</summary>
    public (string Name, string Value)[] Headers { get; init; } = [];

    /// <summary>Each attempt needs a new one.</summary>
    public Func<HttpContent>? Body { get; init; }

    /// <summary>The bytes that the server must store or read for it. They extend its time limit.</summary>
    public long Bytes { get; init; }
}

internal sealed record S3Answer(HttpStatusCode Status, string Body, string? ETag, ClusterMark? Cluster)
{
    public bool IsSuccess => (int)Status is >= 200 and < 300;

    public string Message => ClusterCalls.MessageIn(Body) ?? $"status {(int)Status}";

    /// <summary>The elements with a name, at any depth.</summary>
    public IEnumerable<XElement> All(string name)
    {
        try
        {
            return XElement.Parse(Body).Descendants().Where(element => element.Name.LocalName == name);
        }
        catch (XmlException)
        {
            throw new UserErrorException("the answer is not that of S3; check --s3-endpoints", ExitCode.Failed);
        }
    }
}

/// <summary>
/// Sends requests to the port for S3. If that needs a login, it gets an access key for its user through the client
/// port, and revokes that at its end. The secret is only in memory.
/// </summary>
/// <param name="target">The ports for S3.</param>
/// <param name="clientPort">The client ports of the same cluster.</param>
/// <param name="error">Receives a warning.</param>
internal sealed class S3Client(Target target, Target clientPort, TextWriter error) : IAsyncDisposable
{
    private const int AnswerBytesMax = 16 << 20;
    private const double BytesPerSecondMin = 1 << 20;
    private const string Payload = "UNSIGNED-PAYLOAD";

    private static readonly UriCreationOptions s_exactPath =
        new() { DangerousDisablePathAndQueryCanonicalization = true }; // A key can have /../ in it.

    private readonly HttpClient _http = new(new SocketsHttpHandler
    {
        UseProxy = false,
        AllowAutoRedirect = false,
        ConnectCallback = Connector.ConnectHttpAsync,
        SslOptions = target.Credentials.TlsOptions(),
    })
    {
        Timeout = Timeout.InfiniteTimeSpan,
        MaxResponseContentBufferSize = AnswerBytesMax,
    };

    private (string Id, string Secret)? _key;

    /// <summary>The last address that has shown its cluster.</summary>
    private Uri? _admitted;

    private Uri Address => target.Credentials.AddressOf(target.Urls[0]);

    /// <summary>Only a user may list the buckets, so that request shows whether a login is needed.</summary>
    public async Task LogInAsync()
    {
        if (_key is null && (await AdmitAsync(Address).ConfigureAwait(false)).Status == HttpStatusCode.Forbidden)
        {
            var lines = await AdministerAsync("create", ("label", "synod undo"), target.Cancellation)
                .ConfigureAwait(false);
            var fields = lines.Split('\n').Select(static line => line.Split('=', 2)).ToList();
            _key = fields is [[_, var id], [_, var secret], ..]
                ? (id, secret)
                : throw new IOException("the answer has no access key");
        }
    }

    /// <exception cref="UserErrorException">The member does not answer, or cannot serve.</exception>
    public async Task<S3Answer> SendAsync(S3Request request)
    {
        var address = Address;
        if (address != _admitted)
        {
            await AdmitAsync(address).ConfigureAwait(false);
        }
        return await SendToAsync(address, request).ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        try
        {
            if (_key is var (id, _))
            {
                await AdministerAsync("revoke", ("id", id), CancellationToken.None).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is EtcdException or UserErrorException)
        {
            await error.WriteLineAsync($"synod: run synod access-key revoke {_key?.Id}, because {e.Message}")
                .ConfigureAwait(false);
        }
    }

    /// <summary>Returns the list of the buckets, or its refusal. A member of 0.5.0 does not name its cluster.</summary>
    private async Task<S3Answer> AdmitAsync(Uri address)
    {
        var answer = await SendToAsync(address, new(HttpMethod.Get, "")).ConfigureAwait(false);
        target.Cluster.Require(address.Authority, answer.Cluster);
        _admitted = address;
        return answer;
    }

    private async Task<S3Answer> SendToAsync(Uri address, S3Request request)
    {
        using var message = MessageOf(request, address);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(target.Cancellation);
        limit.CancelAfter(target.Timeout + TimeSpan.FromSeconds(request.Bytes / BytesPerSecondMin));
        try
        {
            using var response = await _http.SendAsync(message, limit.Token).ConfigureAwait(false);
            var body = await response.Content.ReadAsStringAsync(limit.Token).ConfigureAwait(false);
            var cluster = response.Headers.TryGetValues(S3Api.ClusterHeader, out var marks) ? marks.First() : null;
            var answer = new S3Answer(
                response.StatusCode, body, response.Headers.ETag?.Tag, ClusterMark.Parse(cluster));
            return answer.Status < HttpStatusCode.InternalServerError ? answer : throw new UserErrorException(
                $"S3 at {address.Authority}: {answer.Message}", ExitCode.Failed)
            {
                IsTemporary = answer.Status != HttpStatusCode.InsufficientStorage,
            };
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException)
        {
            target.Cancellation.ThrowIfCancellationRequested();
            var reason = e is HttpRequestException ? e.GetBaseException().Message : "no answer";
            throw Target.Unavailable($"S3 at {address.Authority}: {reason}");
        }
    }

    private async Task<string> AdministerAsync(string verb, (string, string?) parameter, CancellationToken cancellation)
    {
        using var client = new EtcdClient(clientPort.Urls, clientPort.Timeout, credentials: clientPort.Credentials);
        var check = clientPort.NewCheck();
        return await new ClusterCalls(client, clientPort.Timeout, clientPort.Credentials, check, cancellation)
            .AdministerS3Async($"access-keys/{verb}", parameter).ConfigureAwait(false);
    }

    private HttpRequestMessage MessageOf(S3Request request, Uri address)
    {
        var path = "/" + RequestTarget.EncodePath(request.Path);
        var query = string.Join('&', request.Query.OrderBy(static each => each.Name, StringComparer.Ordinal)
            .Select(static each => $"{each.Name}={Uri.EscapeDataString(each.Value)}"));
        var url = address.GetLeftPart(UriPartial.Authority) + path + (query.Length > 0 ? "?" : "") + query;
        var message = new HttpRequestMessage(request.Method, new Uri(url, s_exactPath))
        {
            Content = request.Body?.Invoke(),
        };
        List<(string Name, string Value)> headers = [("host", address.Authority), .. request.Headers];
        if (_key is var (id, secret))
        {
            var time = DateTime.UtcNow.ToString("yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture);
            var scope = $"{time[..8]}/synod/s3/aws4_request";
            headers.AddRange(("x-amz-date", time), ("x-amz-content-sha256", Payload));
            var signed = headers.Where(static each => each.Name is "host" or ['x', '-', ..])
                .OrderBy(static each => each.Name, StringComparer.Ordinal).ToList();
            var names = string.Join(';', signed.Select(static each => each.Name));
            var lines = string.Concat(signed.Select(static each =>
                $"{each.Name}:{string.Join(' ', each.Value.Split(' ', StringSplitOptions.RemoveEmptyEntries))}\n"));
            var signature = new SignatureChain(secret, time, scope)
                .SignRequest($"{request.Method}\n{path}\n{query}\n{lines}\n{names}\n{Payload}");
            headers.Add(("authorization",
                $"{SignatureChain.Algorithm} Credential={id}/{scope}, SignedHeaders={names}, Signature={signature}"));
        }
        foreach (var (name, value) in headers)
        {
            if (!message.Headers.TryAddWithoutValidation(name, value))
            {
                (message.Content ??= new ByteArrayContent([])).Headers.TryAddWithoutValidation(name, value);
            }
        }
        return message;
    }
}
