using Synod.Api.S3.Protocol;
using Synod.Api.S3.Settings;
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
            await (call.IsUser ? BucketOperations.ListAsync(call) : throw S3Exception.NotSigned());
            return;
        }
        var refusal = RefusalOfRoles(call);
        var creates = refusal is null && call is { Method: "PUT", Target: { Key: "", Subresource: null } };
        using var start = new HeadStart(call, hasRole: refusal is null);
        var bucket = creates ? null : await AdmitAsync(call, refusal, access => access.Admits(call));
        // A change that closes a bucket must work even then.
        if (call is { Method: "PUT", Target.Subresource: not ("acl" or PublicAccessBlock.Setting) }
            or { Method: "POST", Target.Subresource: "uploads" })
        {
            DemandMemory(call);
        }
        call.Http.Response.StatusCode = call.Method == "DELETE" ? 204 : 200;
        await (bucket is null ? BucketOperations.CreateAsync(call)
            : call.Target.Key.Length == 0 ? OnBucket(call, bucket) : OnObject(call, bucket, start));
    }

    /// <summary>Reads the bucket. If the roles refuse the request, its settings must allow it.</summary>
    public static async Task<Bucket> AdmitAsync(S3Call call, S3Exception? refusal, Func<PublicAccess, bool> allows)
    {
        var name = call.Target.Bucket;
        // A missing bucket gets the same answer as a private one.
        var bucket = refusal is null ? await call.BucketAsync(name)
            : (BucketOperations.IsValidName(name) ? await call.Catalog.ReadBucketAsync(name) : null) ?? throw refusal;
        if (refusal is not null && !allows(call.Guest = new PublicAccess(bucket, call.IsUser)))
        {
            throw refusal;
        }
        if (bucket.Settings.DocumentOf(Cors.Setting) is not null)
        {
            call.Answer.TryAdd("Vary", "Origin"); // Otherwise a cache would give a page the answer without CORS.
        }
        return bucket;
    }

    public static void DemandMemory(S3Call call)
    {
        if (call.Store.MetadataFill >= 1)
        {
            throw new BlobException(
                BlobFailure.NoSpace, "The memory for metadata is full. Delete objects, or add memory.");
        }
    }

    private static S3Exception? RefusalOfRoles(S3Call call)
    {
        var (target, writes) = (call.Target, call.Method is not ("GET" or "HEAD"));
        return (call.Method, target.Key, target.Subresource) switch
        {
            _ when !call.IsUser => S3Exception.NotSigned(),
            ("POST", "", "delete") => null, // Each key is checked.
            ("PUT", "", null) => null, // Checked if the bucket is new. Clients send it before uploads.
            ("HEAD", "", null) or ("GET", "", "location") when call.HasRoleIn(target.Bucket) => null,
            ("GET", "", null or "versions" or "uploads") =>
                call.Refusal(write: false, target.Bucket, target["prefix"] ?? "", isPrefix: true),
            _ => call.Refusal(writes, target.Bucket, target.Key, isPrefix: target.Key.Length == 0),
        };
    }

    private static Task OnBucket(S3Call call, Bucket bucket) => (call.Method, call.Target.Subresource) switch
    {
        ("HEAD", null) => BucketOperations.HeadAsync(call),
        ("GET", null) => new Listing(call, bucket).SendObjectsAsync(),
        ("GET", "versions") => new Listing(call, bucket).SendVersionsAsync(),
        ("GET", "uploads") => new Listing(call, bucket).SendUploadsAsync(),
        ("DELETE", null) => BucketOperations.DeleteAsync(call, bucket),
        ("POST", "delete") => DeleteOperations.DeleteManyAsync(call, bucket),
        ("GET", "location") => call.SendAsync("LocationConstraint"),
        ("GET", "versioning") => BucketOperations.GetVersioningAsync(call, bucket),
        ("PUT", "versioning") => BucketOperations.PutVersioningAsync(call, bucket),
        ("GET" or "PUT" or "DELETE", "tagging") => TagOperations.OnBucketAsync(call, bucket),
        ("GET" or "PUT", "acl") => Acls.OnBucketAsync(call, bucket),
        ("GET", "requestPayment") => call.SendAsync("RequestPaymentConfiguration", Xml.Of("Payer", "BucketOwner")),
        ("GET", "policyStatus") => SettingOperations.SendStatusAsync(call, bucket),
        ("GET" or "PUT" or "DELETE", { } setting) when CodeIfMissing(setting) is { } code =>
            SettingOperations.RunAsync(call, bucket, setting, code),
        _ => throw Unsupported(call),
    };

    private static Task OnObject(S3Call call, Bucket bucket, HeadStart start)
    {
        var key = bucket.KeyOf(call.Target.Key);
        return (call.Method, call.Target.Subresource) switch
        {
            ("GET" or "HEAD", null) => GetOperations.GetAsync(call, bucket, key, start.RecordIn(bucket)),
            ("PUT", null) when call.Target["partNumber"] is not null =>
                throw S3Exception.Argument("uploadId is missing."),
            ("PUT", null) when CopySource.IsIn(call) => CopyOperations.CopyAsync(call, bucket, key),
            ("PUT", null) => PutOperations.PutAsync(call, bucket, key, start.UploadOf(key)),
            ("DELETE", null) => DeleteOperations.DeleteAsync(call, bucket),
            ("POST", "uploads") => MultipartOperations.CreateAsync(call, bucket, key),
            ("PUT", "uploadId") => MultipartOperations.PutPartAsync(call, key),
            ("GET", "uploadId") => MultipartOperations.ListPartsAsync(call, bucket, key),
            ("POST", "uploadId") => MultipartOperations.CompleteAsync(call, bucket, key),
            ("DELETE", "uploadId") => MultipartOperations.AbortAsync(call, key),
            ("GET" or "PUT" or "DELETE", "tagging") => TagOperations.OnObjectAsync(call, key),
            ("GET" or "PUT", "acl") => Acls.OnObjectAsync(call, bucket, key),
            ("GET", "attributes") => AttributeOperations.GetAsync(call, key),
            _ => throw Unsupported(call),
        };
    }

    private static string? CodeIfMissing(string setting) => setting switch
    {
        BucketPolicy.Setting => "NoSuchBucketPolicy",
        Cors.Setting => "NoSuchCORSConfiguration",
        Lifecycle.Setting => "NoSuchLifecycleConfiguration",
        PublicAccessBlock.Setting => "NoSuchPublicAccessBlockConfiguration",
        _ => null,
    };

    private static S3Exception Unsupported(S3Call call) =>
        S3Exception.Unsupported($"{call.Method} ?{Uri.EscapeDataString(call.Target.Subresource ?? "")}");
}
