using System.Xml;
using Synod.Api.S3.Operations;
using Synod.Api.S3.Settings;
using Synod.Blobs;
using Synod.Blobs.Metadata;
using Synod.Hosting.Audit;

namespace Synod.Api.S3.Protocol;

/// <summary>Finds the requests that belong in the <see cref="AuditTrail"/>.</summary>
internal static class CallAudit
{
    /// <summary>Records a request if it is denied, or if it changes who may use the store.</summary>
    /// <param name="call">The request.</param>
    /// <param name="error">What it has thrown; null after success.</param>
    public static void Record(S3Call call, Exception? error)
    {
        var change = ChangeOf(call);
        if (change is null && error is not S3Exception { Status: 403 })
        {
            return;
        }
        // The query is left out, because it can have a signature.
        var subject = call.Subject.And("bucket", call.Target.Bucket).And("key", call.Target.Key)
            .And("acl", AclOf(call));
        call.Client.Record(change ?? call.Method, subject, error switch
        {
            null => AuditResult.Done,
            S3Exception { Status: 403 } => AuditResult.Denied,
            S3Exception or XmlException or BlobException { Failure: not BlobFailure.Unknown } => AuditResult.Failed,
            _ when !call.IsUser && call.Client.User.Length == 0 => AuditResult.Failed, // Only users can change these.
            _ => AuditResult.Unknown, // Also a broken connection, because the answer follows the change.
        });
    }

    /// <summary>A request can fail before its ACL is read. An upload without one has no ACL in its line.</summary>
    private static string? AclOf(S3Call call) =>
        call.Acl is { } grants && (grants != Grants.None || call.Target.Subresource == "acl")
            ? Acls.NameOf(grants)
            : call.Header(Acls.Header);

    private static bool Opens(S3Call call) =>
        call.Acl is { } grants ? grants != Grants.None : call.Header(Acls.Header) is not (null or "" or "private");

    private static string? ChangeOf(S3Call call) => call switch
    {
        { Method: not ("PUT" or "POST" or "DELETE") } => null,
        { Target.Bucket: "" } when call.Target["access-keys"] is not null =>
            call.Method == "DELETE" ? "DeleteAccessKey" : "CreateAccessKey",
        { Method: "POST", Target: { Bucket: "", Subresource: "access-key" } } => "GetAccessKey",
        { Method: "POST" } when !Opens(call) => null,
        { Method: "POST", Target.Subresource: "uploads" } => "CreateMultipartUpload",
        { Method: "POST", Target.Subresource: "uploadId" } => "CompleteMultipartUpload",
        { Method: "POST" } => call.Target.Subresource is null ? "PostObject" : null,
        _ => (call.Target.Key.Length, call.Target.Subresource) switch
        {
            (0, BucketPolicy.Setting) => Named(call, "BucketPolicy"),
            (0, PublicAccessBlock.Setting) => Named(call, "PublicAccessBlock"),
            (0, Cors.Setting) => Named(call, "BucketCors"),
            (0, "acl") => Named(call, "BucketAcl"),
            (_, "acl") => Named(call, "ObjectAcl"),
            (0, null) when call.Method == "PUT" && Opens(call) => "CreateBucket",
            (_, null) when call.Method == "PUT" && Opens(call) => CopySource.IsIn(call) ? "CopyObject" : "PutObject",
            _ => null,
        },
    };

    private static string Named(S3Call call, string setting) => (call.Method == "PUT" ? "Put" : "Delete") + setting;
}
