using System.Diagnostics;
using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Synod.Api.S3.Forms;
using Synod.Api.S3.Operations;
using Synod.Api.S3.Protocol;
using Synod.Api.S3.Settings;
using Synod.Api.S3.Signatures;
using Synod.Api.S3.Transfers;
using Synod.Blobs;
using Synod.Hosting;
using Synod.Hosting.Cluster;
using Synod.Hosting.Http;
using Synod.Hosting.Serving;

namespace Synod.Api.S3;

/// <summary>Serves S3 clients. The bucket is the start of the host name, or the first segment of the path.</summary>
internal sealed class S3Api : IDedicatedHttpApi
{
    /// <summary>Has the <see cref="ClusterMark"/> in each answer for the path <c>/</c>, also in a refusal.</summary>
    public const string ClusterHeader = "x-synod-cluster-identity";

    /// <summary>The memory of a listing or a deletion of many keys: 64 records of the largest size.</summary>
    private const int BatchBytes = 64 << 20;

    private const int BatchesMin = 2;
    private const int BatchesMax = 16;
    private const int WaitingBatchesMax = 1024;

    private const int ShareBytesMin = 4 << 20;

    private readonly HostedNode _node;
    private readonly BlobNode _store;
    private readonly ClientContext _clients;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly RequestAuthenticator _authenticator;
    private readonly TransferMemory _transfers;
    private readonly ConcurrencyLimiter _batches;
    private readonly string[] _advertisedNames;
    private readonly BucketHosts _hosts;

    /// <summary>Creates the API for a node that has an object store.</summary>
    public S3Api(
        HostedNode node, IReadOnlyList<string> listenUrls, ILoggerFactory loggers, bool waivesCertificates = false)
    {
        _node = node;
        _store = node.Blobs ?? throw new ArgumentException("The node has no object store.", nameof(node));
        (_time, ListenUrls, WaivesCertificates) = (node.Http.Time, listenUrls, waivesCertificates);
        _clients = node.ContextOf("s3");
        _authenticator = new RequestAuthenticator(_clients, needsUsers: waivesCertificates);
        _advertisedNames = [.. node.Options.AdvertiseClientUrls.Select(static url => url.Host)];
        _log = loggers.CreateLogger("Synod.Api.S3");
        _hosts = new BucketHosts(_advertisedNames);
        var wanted = node.Memory.RequestsBytesMax;
        _transfers = TransferMemory.Claim(_clients, wanted);
        var forBatches = node.Ledger.Reserve(
            "s3", "batches", Math.Min(wanted, (long)BatchesMax * BatchBytes), ShareBytesMin);
        _batches = new ConcurrencyLimiter(new ConcurrencyLimiterOptions
        {
            PermitLimit = (int)Math.Clamp(forBatches / BatchBytes, BatchesMin, BatchesMax),
            QueueLimit = WaitingBatchesMax,
        });
        AddAdministration(node.Http);
    }

    /// <inheritdoc/>
    public IReadOnlyList<string> ListenUrls { get; }

    /// <inheritdoc/>
    public bool WaivesCertificates { get; }

    /// <summary>
    /// The host names that clients use for this API, beside <c>localhost</c> and those of the advertised client URLs.
    /// A request to <c>BUCKET.NAME</c> has only the key in its path; one to <c>NAME</c> has the bucket there too.
    /// A request to any other name with a dot is refused.
    /// </summary>
    public IReadOnlyList<string> Domains
    {
        get;
        init
        {
            field = value;
            _hosts = new BucketHosts([.. _advertisedNames, .. value]);
        }
    } = [];

    /// <inheritdoc/>
    public Task ServeAsync(HttpContext http) => ServeAsync(http, operation: null);

    private void AddAdministration(HttpHost host)
    {
        foreach (var (verb, method) in new[] { ("create", "POST"), ("list", "GET"), ("revoke", "DELETE") })
        {
            host.NodePages[$"/s3/access-keys/{verb}"] = new AdministrationPage(
                method, AdministrationPage.TargetOfKeys,
                http => ServeAsync(http, call => AccessKeyOperations.RunAsync(call, _authenticator)));
        }
        host.NodePages["/s3/buckets/create"] =
            new AdministrationPage("PUT", AdministrationPage.TargetOfBucket, http => ServeAsync(http, AddBucketAsync));
    }

    private async Task AddBucketAsync(S3Call call)
    {
        var (login, access) = await _authenticator.LogInAsync(call);
        call.Rights = access.RightsOf(login.Caller);
        call.Demand(write: true, call.Target.Bucket, "", isPrefix: true);
        await BucketOperations.CreateAsync(call);
    }

    /// <summary>Without an operation, the target of the request chooses one.</summary>
    private async Task ServeAsync(HttpContext http, Func<S3Call, Task>? operation)
    {
        http.Response.Headers["x-amz-request-id"] = http.TraceIdentifier;
        if (http.Request.Path.Value == "/")
        {
            http.Response.Headers[ClusterHeader] = ClusterMark.TextOf(_node.Node.Node.Membership.List);
        }
        if (http.Request is { Headers.Expect.Count: > 0, ContentLength: 0 })
        {
            CloseAfterAnswer(http);
        }
        var (began, result) = (Stopwatch.GetTimestamp(), RequestResult.ServerError);
        S3Call? served = null;
        try
        {
            using var call = new S3Call(http, _store, _transfers, _batches, _clients.Requests, _time, _log)
            {
                Client = new(_node.Authenticator.Audit, "s3", http.Connection.RemoteIpAddress, ""),
            };
            served = call;
            await RouteAsync(call, operation);
            result = RequestResult.Ok;
        }
        catch (Exception e) when (S3Exception.From(e) is { } error)
        {
            result = error.Status is < 500 or 501 ? RequestResult.ClientError : RequestResult.ServerError;
            error.ReportTo(_clients.Requests);
            await SendErrorAsync(http, served?.User ?? "", error);
        }
        finally
        {
            _clients.Requests.Ended(served?.User ?? "", result, began);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _batches.Dispose();

    /// <summary>Some clients misread the next answer on a connection if they got no <c>100 Continue</c>.</summary>
    private static void CloseAfterAnswer(HttpContext http)
    {
        if (HttpProtocol.IsHttp11(http.Request.Protocol))
        {
            http.Response.Headers.Connection = "close";
        }
    }

    private async Task RouteAsync(S3Call call, Func<S3Call, Task>? operation)
    {
        try
        {
            await (operation is not null ? operation(call)
                : call is { Method: "POST", Target: { Bucket: "", Subresource: "access-key" } }
                ? _authenticator.SendAccessKeyAsync(call)
                : call.Target is { Bucket: "" } && call.Target["access-keys"] is not null
                ? AccessKeyOperations.RunAsync(call, _authenticator)
                : HealthPages.AreAsked(call) && !_hosts.HasBucket(call) ? HealthPages.ServeAsync(call, _node)
                : ServeAsync(call));
        }
        catch (Exception e)
        {
            CallAudit.Record(call, e);
            throw;
        }
        CallAudit.Record(call, null);
    }

    private async Task ServeAsync(S3Call call)
    {
        var isOfPage = call.Method == "OPTIONS" || call.Header("origin") is not null;
        S3Exception? refusal = null;
        try
        {
            await _authenticator.IdentifyAsync(call);
        }
        catch (S3Exception e) when (isOfPage && e.Status < 500)
        {
            refusal = e; // A page can read the reason only with the headers of CORS.
        }
        _hosts.Resolve(call);
        call.Target.IsLink = call is { Method: "GET" or "HEAD", Target.Key: not "", IsSigned: false };
        QueryHeaders.Restore(call);
        var isAllowed = isOfPage && await Cors.ApplyAsync(call);
        if (refusal is not null)
        {
            throw refusal;
        }
        if (call.Method == "OPTIONS")
        {
            call.Http.Response.StatusCode = isAllowed ? 200
                : throw new S3Exception(403, "AccessForbidden", "No CORS rule of the bucket allows this request.");
            return;
        }
        // Otherwise any web page could make a browser delete objects on a private address.
        if (isOfPage && call.IsUnchecked && !(isAllowed && Cors.ConcernsOnlyObjects(call)))
        {
            throw S3Exception.Denied(
                "Without authentication, a web page can use only the objects of a bucket with CORS rules for it.");
        }
        await (FormBody.IsIn(call) ? FormUpload.RunAsync(call, _authenticator) : Router.RunAsync(call));
    }

    private async Task SendErrorAsync(HttpContext http, string user, S3Exception error)
    {
        if (http.Response.HasStarted)
        {
            http.Abort(); // The client notices that the body is too short.
            return;
        }
        if (http.Request.Headers.Expect.Count > 0)
        {
            CloseAfterAnswer(http);
        }
        var headers = http.Response.Headers;
        // Otherwise a client would decode or cache the error like the object.
        foreach (var name in headers.Keys.Where(static key => ObjectHeaders.IsStored(key.ToLowerInvariant())).ToList())
        {
            headers.Remove(name);
        }
        if (error.Status == 403 && headers.AccessControlAllowOrigin.Count == 0)
        {
            headers.Remove("Vary"); // It would show that a private bucket exists.
        }
        (http.Response.StatusCode, headers.ContentRange) = (error.Status, error.ContentRange);
        var body = Xml.ToBytes(new(
            "Error", Xml.Of("Code", error.Code), Xml.Of("Message", error.Message), error.Details,
            Xml.Of("RequestId", http.TraceIdentifier)));
        (http.Response.ContentType, http.Response.ContentLength) = (Xml.ContentType, body.Length);
        _clients.Requests.Sent(user, body.Length);
        await http.Response.Body.WriteAsync(body);
    }
}
