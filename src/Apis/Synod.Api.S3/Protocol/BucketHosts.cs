using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.Logging;
using Synod.Api.S3.Operations;
using Synod.Blobs.Metadata;
using Synod.Hosting.Serving;

namespace Synod.Api.S3.Protocol;

/// <summary>
/// Decides whether a request has its bucket in the host name or in the path. The request itself does not say so:
/// <c>photos.example.com/logs/a</c> can mean the bucket <c>photos</c> or the bucket <c>logs</c>.
/// </summary>
/// <param name="names">Names of the node. A host <c>BUCKET.NAME</c> names a bucket.</param>
/// <param name="log">Gets one warning if a request to another name is served.</param>
/// <param name="areAll">Whether the operator has listed the names, so that no other domain is expected.</param>
internal sealed class BucketHosts(IEnumerable<string> names, ILogger log, bool areAll = false)
{
    public const string Remedy = "Add the host of the client's endpoint to --s3-domains on the nodes.";

    /// <summary>The entries of a proxy's header that count. Each one costs reads of buckets.</summary>
    private const int ForwardedHostsMax = 2;

    private const int BucketCharactersMax = 63;

    private const int HostCharactersMax = 253;

    /// <summary>Further hosts are not remembered.</summary>
    private const int EndpointsMax = 1024;

    /// <summary>The longest one first, because it can end with a shorter one.</summary>
    private readonly string[] _domains =
        [.. names.Append("localhost").Select(NameOf).Except([""]).OrderByDescending(static name => name.Length)];

    /// <summary>Unlisted hosts at which clients have used the path for the bucket.</summary>
    private readonly ConcurrentDictionary<string, bool> _endpoints = new();

    private int _hasWarned;

    public bool HasBucket(S3Call call) =>
        BucketIn(NameOf(call.Target.Authority ?? call.Header("host") ?? "")) is not null;

    /// <summary>Gives the target its bucket. Call it after authentication.</summary>
    public async Task ResolveAsync(S3Call call)
    {
        try
        {
            await FindBucketAsync(call);
        }
        catch (S3Exception) when (!call.IsUser)
        {
            // The reason would show which buckets exist.
            throw S3Exception.Denied($"It is not clear whether the host name or the path has the bucket. {Remedy}");
        }
    }

    private async Task FindBucketAsync(S3Call call)
    {
        var (host, target) = (call.Target.Authority ?? call.Header("host") ?? "", call.Target);
        if (BucketIn(NameOf(host)) is { } bucket)
        {
            target.UseBucketOfHost(bucket);
            return;
        }
        // A proxy that replaces the host also removes the bucket.
        var hosts = ForwardedHosts(call).Append(host).Select(NameOf).Where(MayHaveBucket).ToList();
        if (hosts.Exists(each => areAll || BucketIn(each) is not null))
        {
            throw S3Exception.Request("The host name can begin with a bucket, so it is not clear whether the path "
                + $"names one. {Remedy} A proxy must pass the header Host unchanged.");
        }
        var possible = hosts.SelectMany(PossibleBuckets).Distinct().ToList();
        var found = await Task.WhenAll(possible.Select(call.Catalog.ReadBucketAsync));
        // Once created, such a bucket would make all requests to this host ambiguous, also the one that deletes it.
        var created = call.Method == "PUT" && target.Key.Length == 0 && possible.Contains(target.Bucket);
        if ((created ? target.Bucket : found.OfType<Bucket>().FirstOrDefault()?.Name) is { } name)
        {
            throw S3Exception.Request($"The host name begins with the name of the bucket {name}, so it is not clear "
                + $"whether the path names a bucket. {Remedy} A proxy must pass the header Host unchanged.");
        }
        if (LacksBucket(call))
        {
            throw S3Exception.Request($"The request seems to have its bucket in an unknown host name. {Remedy}");
        }
        var unknown = hosts.FindAll(each => DomainOf(each) is null && !_endpoints.ContainsKey(each));
        if (unknown.Count > 0)
        {
            await AdmitAsync(call, unknown);
        }
    }

    /// <summary>
    /// Refuses a host that has a missing bucket before a known endpoint, and remembers new endpoints.
    /// </summary>
    private async Task AdmitAsync(S3Call call, List<string> hosts)
    {
        var target = call.Target;
        if (!ShowsPathStyle(call)
            && hosts.Select(EndpointBehindBucket).OfType<string>().FirstOrDefault() is { } endpoint)
        {
            throw S3Exception.Request($"Clients use the endpoint {endpoint}, and the host name can be a bucket before "
                + $"it. So it is not clear whether the path names a bucket. {Remedy}");
        }
        var usual = hosts.Select(S3NameBehindBucket).OfType<string>().FirstOrDefault();
        if (usual is not null && NeedsKnownHost(call))
        {
            throw S3Exception.Request($"The host name can be a bucket before the endpoint {usual}. So it is not clear "
                + $"whether the path names a bucket. {Remedy}");
        }
        // Scanners and health checks send any host, so only a request of a user's S3 client counts.
        var isOfClient = target.Bucket.Length == 0
            ? ShowsPathStyle(call) || (call.Method == "GET" && call.Header("authorization") is not null)
            : BucketOperations.IsValidName(target.Bucket)
                && await call.Catalog.ReadBucketAsync(target.Bucket) is not null;
        // A read of an object does not show where its bucket is, so the change that follows is still refused.
        if (!isOfClient || !call.IsUser || (target.Key.Length > 0 && usual is not null))
        {
            return;
        }
        if (Interlocked.Exchange(ref _hasWarned, 1) == 0)
        {
            log.HostIsUnlisted(ClientLog.Name(hosts[0]));
        }
        foreach (var host in hosts.Where(each => each.Length <= HostCharactersMax && _endpoints.Count < EndpointsMax))
        {
            _endpoints[host] = true;
        }
    }

    private string? EndpointBehindBucket(string host) =>
        NamesBehindBucket(host).FirstOrDefault(_endpoints.ContainsKey);

    /// <summary>
    /// An endpoint such as <c>s3.example.com</c> is known by its name, also before any client has used it. The names of
    /// services in Kubernetes have no wildcard, so no bucket can stand before them.
    /// </summary>
    private string? S3NameBehindBucket(string host) => host.Split('.').Skip(2).Contains("svc") ? null
        : NamesBehindBucket(host).FirstOrDefault(
            static name => name is ['s', '3', '.' or '-', ..] && name.Contains('.', StringComparison.Ordinal));

    /// <summary>
    /// A change could reach another bucket. A signed <c>HEAD /</c> asks for the bucket in the host, which is missing.
    /// </summary>
    private static bool NeedsKnownHost(S3Call call) => call.Method is "PUT" or "POST" or "DELETE"
        || (call is { Method: "HEAD", Target.Path: "/" } && call.Header("authorization") is not null);

    /// <summary>
    /// A host that begins like a name of the node is the node itself, such as a pod below its service.
    /// </summary>
    private IEnumerable<string> NamesBehindBucket(string host) =>
        _domains.Any(name => RequestTarget.Split(name, '.').Before == RequestTarget.Split(host, '.').Before) ? []
        : PossibleBuckets(host).Where(bucket => bucket != host).Select(bucket => host[(bucket.Length + 1)..]);

    /// <summary>A client with the bucket in the host name sends none of these requests.</summary>
    private static bool ShowsPathStyle(S3Call call) => call.Target switch
    {
        { Path: "/" } root => root["x-id"] == "ListBuckets",
        { Key: "" } bucket => (bucket["list-type"] ?? bucket["delimiter"] ?? bucket["location"]) is not null,
        _ => false,
    };

    /// <summary>Some SDKs name the operation, and only a listing of objects has these parameters.</summary>
    private static bool LacksBucket(S3Call call) => call.Target switch
    {
        { Path: "/" } root => call.Method == "PUT" || root.Subresource is not null
            || (root["list-type"] ?? root["delimiter"] ?? root["encoding-type"]) is not null,
        { Key: "" } target => target["x-id"]?.EndsWith("Object", StringComparison.Ordinal) == true,
        _ => false,
    };

    private static IEnumerable<string> ForwardedHosts(S3Call call)
    {
        var standard = (call.Header("forwarded") ?? "").Split([',', ';'], StringSplitOptions.TrimEntries)
            .Select(static pair => RequestTarget.Split(pair, '='))
            .Where(static pair => pair.Before.Equals("host", StringComparison.OrdinalIgnoreCase))
            .Select(static pair => pair.After.Trim('"'));
        // The first entry is the host that the client has used.
        return (call.Header("x-forwarded-host") ?? "").Split(',', StringSplitOptions.TrimEntries)
            .Take(ForwardedHostsMax).Concat(standard.Take(ForwardedHostsMax));
    }

    /// <summary>The name without a port; empty for an IP address.</summary>
    private static string NameOf(string host) =>
        RequestTarget.Split(host, ':').Before.TrimEnd('.').ToLowerInvariant() is var name
        && !name.StartsWith('[') && !(name.Count(static c => c == '.') == 3 && IPAddress.TryParse(name, out _))
            ? name
            : "";

    private string? DomainOf(string host) => _domains.FirstOrDefault(
        domain => host == domain || host.EndsWith("." + domain, StringComparison.Ordinal));

    /// <summary>Clients put a name into the path if it is not valid in a host name.</summary>
    private string? BucketIn(string host) =>
        DomainOf(host) is { } domain && host != domain && host[..^(domain.Length + 1)] is var bucket
        && BucketOperations.IsValidName(bucket) ? bucket : null;

    private bool MayHaveBucket(string host) => host.Contains('.', StringComparison.Ordinal) && !_domains.Contains(host);

    /// <summary>The name of a bucket can contain dots, and can be the whole name of an unknown host.</summary>
    private IEnumerable<string> PossibleBuckets(string host) =>
        DomainOf(host) is not null ? []
        : Enumerable.Range(1, Math.Min(host.Length, BucketCharactersMax))
            .Where(length => length == host.Length || host[length] == '.').Select(length => host[..length])
            .Where(BucketOperations.IsValidName);
}
