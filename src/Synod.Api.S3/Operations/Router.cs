using Synod.Api.S3.Protocol;
using Synod.Blobs;
using Synod.Blobs.Metadata;

namespace Synod.Api.S3.Operations;

/// <summary>Checks the caller's rights for the target of a request, and selects the operation.</summary>
internal static class Router
{
    public static async Task RunAsync(S3Call call)
    {
        RequestedChecks.Screen(call);
        if (call is { Method: "GET" or "HEAD", Target: { Path: "/", Bucket: "" } })
        {
            await BucketOperations.ListAsync(call);
            return;
        }
        Authorize(call);
        if (call is { Store.MetadataFill: >= 1 }
            and ({ Method: "PUT" } or { Method: "POST", Target.Subresource: "uploads" }))
        {
            throw new BlobException(
                BlobFailure.NoSpace, "The memory for metadata is full. Delete objects, or add memory.");
        }
        if (call is { Method: "PUT", Target: { Key: "", Subresource: null } })
        {
            await BucketOperations.CreateAsync(call);
            return;
        }
        var bucket = await call.BucketAsync(call.Target.Bucket);
        call.Http.Response.StatusCode = call.Method == "DELETE" ? 204 : 200;
        await (call.Target.Key.Length == 0 ? OnBucket(call, bucket) : OnObject(call, bucket));
    }

    private static void Authorize(S3Call call)
    {
        var (target, writes) = (call.Target, call.Method is not ("GET" or "HEAD"));
        switch (call.Method, target.Key, target.Subresource)
        {
            case ("POST", "", "delete"): // Each key is checked.
            case ("PUT", "", null): // Checked if the bucket is new. Clients send it before uploads.
            case ("HEAD", "", null) or ("GET", "", "location"): // Every user may know that a bucket exists.
                break;
            case ("GET", "", null or "versions" or "uploads"):
                call.Demand(write: false, target.Bucket, target["prefix"] ?? "", isPrefix: true);
                break;
            default:
                call.Demand(writes, target.Bucket, target.Key, isPrefix: target.Key.Length == 0);
                break;
        }
    }

    private static Task OnBucket(S3Call call, Bucket bucket) => (call.Method, call.Target.Subresource) switch
    {
        ("HEAD", null) => Task.CompletedTask,
        ("GET", null) => new Listing(call, bucket).SendObjectsAsync(),
        ("GET", "versions") => new Listing(call, bucket).SendVersionsAsync(),
        ("GET", "uploads") => new Listing(call, bucket).SendUploadsAsync(),
        ("DELETE", null) => BucketOperations.DeleteAsync(call, bucket),
        ("POST", "delete") => DeleteOperations.DeleteManyAsync(call, bucket),
        ("GET", "location") => call.SendAsync("LocationConstraint"),
        ("GET", "versioning") => BucketOperations.GetVersioningAsync(call, bucket),
        ("PUT", "versioning") => BucketOperations.PutVersioningAsync(call, bucket),
        ("GET" or "PUT" or "DELETE", "tagging") => TagOperations.OnBucketAsync(call, bucket),
        ("GET", "acl") => BucketOperations.SendAclAsync(call),
        ("PUT", "acl") when SetsPrivateAcl(call) => Task.CompletedTask,
        ("GET", "requestPayment") => call.SendAsync("RequestPaymentConfiguration", Xml.Of("Payer", "BucketOwner")),
        ("GET", "policy") => throw NotSet("NoSuchBucketPolicy"),
        ("GET", "cors") => throw NotSet("NoSuchCORSConfiguration"),
        ("GET", "lifecycle") => throw NotSet("NoSuchLifecycleConfiguration"),
        _ => throw Unsupported(call),
    };

    private static Task OnObject(S3Call call, Bucket bucket)
    {
        var key = bucket.KeyOf(call.Target.Key);
        return (call.Method, call.Target.Subresource) switch
        {
            ("GET" or "HEAD", null) => GetOperations.GetAsync(call, key),
            ("PUT", null) when call.Target["partNumber"] is not null =>
                throw S3Exception.Argument("uploadId is missing."),
            ("PUT", null) when CopySource.IsIn(call) => PutOperations.CopyAsync(call, bucket, key),
            ("PUT", null) => PutOperations.PutAsync(call, bucket, key),
            ("DELETE", null) => DeleteOperations.DeleteAsync(call, bucket),
            ("POST", "uploads") => MultipartOperations.CreateAsync(call, key),
            ("PUT", "uploadId") => MultipartOperations.PutPartAsync(call, key),
            ("GET", "uploadId") => MultipartOperations.ListPartsAsync(call, key),
            ("POST", "uploadId") => MultipartOperations.CompleteAsync(call, bucket, key),
            ("DELETE", "uploadId") => MultipartOperations.AbortAsync(call, key),
            ("GET" or "PUT" or "DELETE", "tagging") => TagOperations.OnObjectAsync(call, key),
            ("GET", "acl") => GetOperations.GetAclAsync(call, key),
            ("PUT", "acl") when SetsPrivateAcl(call) => GetOperations.SelectAsync(call, key),
            _ => throw Unsupported(call),
        };
    }

    /// <summary>Everything is private already, so such a request changes nothing.</summary>
    private static bool SetsPrivateAcl(S3Call call) =>
        call.Header("x-amz-acl") is "private" or "bucket-owner-full-control"
        && call.Http.Request.ContentLength is null or 0;

    private static S3Exception NotSet(string code) => new(404, code, "The bucket has no such setting.");

    private static S3Exception Unsupported(S3Call call) =>
        S3Exception.Unsupported($"{call.Method} ?{Uri.EscapeDataString(call.Target.Subresource ?? "")}");
}
