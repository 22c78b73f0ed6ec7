using System.Net;
using Synod.Api.S3.Operations;

namespace Synod.Api.S3.Protocol;

/// <summary>
/// Decides whether a request has its bucket in the host name or in the path. The request itself does not say so:
/// <c>photos.example.com/logs/a</c> can mean the bucket <c>photos</c> or the bucket <c>logs</c>. So a request to an
/// unknown name with a dot is refused.
/// </summary>
/// <param name="names">Names of the node. A host <c>BUCKET.NAME</c> names a bucket.</param>
internal sealed class BucketHosts(IEnumerable<string> names)
{
    public const string Remedy = "Add the host of the client's endpoint to --s3-domains on the nodes.";

    /// <summary>The entries of a proxy's header that count. Later ones name further proxies.</summary>
    private const int ForwardedHostsMax = 2;

    /// <summary>The longest one first, because it can end with a shorter one.</summary>
    private readonly string[] _domains =
        [.. names.Append("localhost").Select(NameOf).Except([""]).OrderByDescending(static name => name.Length)];

    public bool HasBucket(S3Call call) => BucketIn(NameOf(HostOf(call))) is not null;

    /// <summary>Gives the target its bucket.</summary>
    public void Resolve(S3Call call)
    {
        var host = HostOf(call);
        if (BucketIn(NameOf(host)) is { } bucket)
        {
            call.Target.UseBucketOfHost(bucket);
            return;
        }
        // A proxy that replaces the host also removes the bucket.
        if (ForwardedHosts(call).Append(host).Select(NameOf).Any(MayHaveBucket))
        {
            throw S3Exception.Request("This node does not know the host name, so it is not clear whether that or the "
                + $"path has the bucket. {Remedy} A proxy must pass the header Host unchanged.");
        }
        if (LacksBucket(call))
        {
            throw S3Exception.Request($"The request seems to have its bucket in an unknown host name. {Remedy}");
        }
    }

    private static string HostOf(S3Call call) => call.Target.Authority ?? call.Header("host") ?? "";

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
}
