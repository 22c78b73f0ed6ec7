using Synod.Api.S3.Bodies;

namespace Synod.Api.S3.Protocol;

/// <summary>
/// Refuses a request with a condition, a checksum or a protection that its operation would ignore. Otherwise the client
/// would trust in a check that was not made.
/// </summary>
internal static class RequestedChecks
{
    private const string CopySource = "x-amz-copy-source";

    private static readonly string[] UnsupportedPrefixes =
    [
        "x-amz-server-side-encryption", "x-amz-copy-source-server-side-encryption", "x-amz-object-lock-",
        "x-amz-bucket-object-lock-", "x-amz-grant-", "x-amz-write-offset-bytes", "x-amz-if-match-",
    ];

    private enum Operation
    {
        OtherRead,
        Get,
        Put,
        Copy,
        PutPart,
        CopyPart,
        Complete,
        Delete,
        ChangeWithBody,
        ChangeWithoutBody,
    }

    public static void Screen(S3Call call)
    {
        var operation = OperationOf(call);
        foreach (var header in call.Http.Request.Headers)
        {
            var (name, value) = (header.Key.ToLowerInvariant(), header.Value.ToString());
            if (name is "x-amz-expected-bucket-owner" or "x-amz-source-expected-bucket-owner"
                && value is not ("" or Xml.OwnerId))
            {
                throw S3Exception.Denied($"The owner of every bucket is {Xml.OwnerId}, but {name} names another one.");
            }
            if (UnsupportedPrefixes.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal))
                && value.ToLowerInvariant() is not ("" or "false"))
            {
                throw S3Exception.Unsupported($"the header {header.Key}");
            }
            if (IsIgnored(call, operation, name, value))
            {
                throw S3Exception.Unsupported($"the header {header.Key} for this operation");
            }
        }
        if (operation is Operation.Put or Operation.Copy && call.Target["versionId"] is not (null or ""))
        {
            throw S3Exception.Argument("A version cannot be replaced. Remove the parameter versionId.");
        }
    }

    private static Operation OperationOf(S3Call call)
    {
        var copies = call.Header(CopySource) is not null;
        return (call.Method, IsObject: call.Target.Key.Length > 0, call.Target.Subresource) switch
        {
            ("GET" or "HEAD", true, null) => Operation.Get,
            ("GET" or "HEAD", _, _) => Operation.OtherRead,
            ("PUT", true, null) => copies ? Operation.Copy : Operation.Put,
            ("PUT", true, "uploadId") => copies ? Operation.CopyPart : Operation.PutPart,
            ("POST", true, "uploadId") => Operation.Complete,
            ("DELETE", true, null) => Operation.Delete,
            ("PUT", _, "acl") when call.Http.Request.ContentLength > 0 => Operation.ChangeWithBody,
            ("DELETE", _, _) or (_, _, "uploads" or "acl") => Operation.ChangeWithoutBody,
            _ => Operation.ChangeWithBody,
        };
    }

    private static bool IsIgnored(S3Call call, Operation operation, string name, string value)
    {
        var isRead = operation is Operation.Get or Operation.OtherRead;
        var replaces = operation is Operation.Put or Operation.Copy or Operation.Complete;
        return name switch
        {
            "if-match" => !(replaces || operation is Operation.Get or Operation.Delete),
            // A read that ignores these two only sends an answer that the client has already.
            "if-none-match" => !(replaces || isRead),
            "if-modified-since" => !isRead,
            // An entity tag takes precedence (RFC 9110 §13.1.4).
            "if-unmodified-since" => operation != Operation.Get && call.Header("if-match") is null,
            "content-range" => !isRead,
            "x-amz-mp-object-size" => operation != Operation.Complete,
            CopySource + "-range" => operation != Operation.CopyPart,
            _ when name.StartsWith(CopySource + "-if-", StringComparison.Ordinal) =>
                operation is not (Operation.Copy or Operation.CopyPart),
            _ when name == "content-md5" || Checksum.IsHeader(name) =>
                operation is Operation.Copy or Operation.CopyPart or Operation.Delete or Operation.ChangeWithoutBody
                && !Checksum.IsOfNothing(name == "content-md5" ? Checksum.Prefix + "md5" : name, value),
            _ => false,
        };
    }
}
