using System.Xml;
using System.Xml.Linq;
using Synod.Blobs;
using Synod.Hosting.Serving;

namespace Synod.Api.S3.Protocol;

/// <summary>Ends a request with an error in the form of S3.</summary>
internal sealed class S3Exception(int status, string code, string message) : Exception(message)
{
    public int Status => status;

    public string Code => code;

    /// <summary>Whether a limit of size, memory or disk has caused the error.</summary>
    public bool IsAtLimit { get; private init; } = code is "SlowDown" or "InsufficientStorage" or "EntityTooLarge"
        or "KeyTooLongError" or "LimitExceeded" or "MetadataTooLarge" or "InvalidTag";

    /// <summary>Further elements of the answer.</summary>
    public IReadOnlyList<XElement> Details { get; init; } = [];

    public string? ContentRange { get; init; }

    /// <summary>Counts and logs the error if a limit has caused it.</summary>
    public void ReportTo(RequestMetrics metrics)
    {
        if (IsAtLimit)
        {
            metrics.Refusals.Add($"{Code}: {Message}");
        }
    }

    public static S3Exception NoSuchBucket(string advice = "") =>
        new(404, "NoSuchBucket", "The bucket does not exist." + advice);

    public static S3Exception NoSuchKey() => new(404, "NoSuchKey", "The key does not exist.");

    public static S3Exception Denied(string why) => new(403, "AccessDenied", why);

    public static S3Exception NotSigned() => Denied("Authentication is on, and the request is not signed.");

    public static S3Exception Argument(string why) => new(400, "InvalidArgument", why);

    public static S3Exception Request(string why) => new(400, "InvalidRequest", why);

    public static S3Exception Unavailable(string why) => new(503, "ServiceUnavailable", why);

    public static S3Exception Unsupported(string what) => new(501, "NotImplemented", $"Synod does not support {what}.");

    public static S3Exception MalformedXml() => new(400, "MalformedXML", "The XML does not have the expected form.");

    public static S3Exception IncompleteBody() =>
        new(400, "IncompleteBody", "The body differs from its stated length.");

    public static S3Exception ConditionFailed() => new(412, "PreconditionFailed", "A condition does not hold.");

    public static S3Exception WrongSignature(string? otherCause = null) => new(
        403, "SignatureDoesNotMatch",
        "The signature is wrong, or the key has ended. Check the secret key, which is not the password."
        + (otherCause is null ? "" : $" {otherCause}"));

    /// <summary>Returns null for an exception that shows a bug. The server logs those.</summary>
    public static S3Exception? From(Exception e) => e switch
    {
        S3Exception error => error,
        BlobException { Failure: BlobFailure.Unknown } => new(500, "InternalError", e.Message),
        BlobException { Failure: BlobFailure.Busy } => new(503, "SlowDown", e.Message),
        BlobException { Failure: BlobFailure.NoSpace } => new(507, "InsufficientStorage", e.Message),
        BlobException { Failure: BlobFailure.TooLarge } => new(400, "InvalidRequest", e.Message) { IsAtLimit = true },
        BlobException => Unavailable(e.Message),
        XmlException => MalformedXml(),
        IOException => IncompleteBody(),
        OperationCanceledException => new(400, "RequestTimeout", "The connection was idle for too long."),
        _ => null,
    };
}
