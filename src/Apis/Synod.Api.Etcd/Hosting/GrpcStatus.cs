using System.Globalization;
using System.Text;

namespace Synod.Api.Etcd.Hosting;

/// <summary>The status codes of gRPC, with the meanings that gRPC defines.</summary>
internal enum GrpcCode
{
    /// <summary>The call succeeded.</summary>
    Ok = 0,

    /// <summary>The client cancelled the call.</summary>
    Cancelled = 1,

    /// <summary>An error without a code of its own.</summary>
    Unknown = 2,

    /// <summary>The request is invalid in every state of the system.</summary>
    InvalidArgument = 3,

    /// <summary>The client's deadline has passed.</summary>
    DeadlineExceeded = 4,

    /// <summary>The requested object does not exist.</summary>
    NotFound = 5,

    /// <summary>The object exists already.</summary>
    AlreadyExists = 6,

    /// <summary>The client has no permission.</summary>
    PermissionDenied = 7,

    /// <summary>A limit is exceeded.</summary>
    ResourceExhausted = 8,

    /// <summary>The state of the system does not allow the call.</summary>
    FailedPrecondition = 9,

    /// <summary>The call conflicted with another one.</summary>
    Aborted = 10,

    /// <summary>A value is outside the valid range.</summary>
    OutOfRange = 11,

    /// <summary>The method does not exist.</summary>
    Unimplemented = 12,

    /// <summary>The message is malformed, or the server has a fault.</summary>
    Internal = 13,

    /// <summary>The server cannot serve the call now. The client can retry, also at another server.</summary>
    Unavailable = 14,

    /// <summary>Data is lost or damaged.</summary>
    DataLoss = 15,

    /// <summary>The client is not authenticated.</summary>
    Unauthenticated = 16,
}

/// <summary>Names of the codes.</summary>
internal static class GrpcCodeNames
{
    /// <summary>The code's name in metrics. It is the name in Go's servers, which dashboards expect.</summary>
    public static string StandardName(this GrpcCode code) => code switch
    {
        GrpcCode.Ok => "OK",
        GrpcCode.Cancelled => "Canceled",
        _ => code.ToString(),
    };
}

/// <summary>The result of a call.</summary>
/// <param name="Code">The code.</param>
/// <param name="Message">The message. Clients compare it with etcd's messages, so it must be exact.</param>
internal readonly record struct GrpcStatus(GrpcCode Code, string Message)
{
    private static readonly string[] CodeTexts =
        [.. Enumerable.Range(0, 17).Select(i => i.ToString(CultureInfo.InvariantCulture))];

    /// <summary>The call succeeded.</summary>
    public static GrpcStatus Ok => new(GrpcCode.Ok, "");

    /// <summary>The client has left.</summary>
    internal static GrpcStatus Cancelled => new(GrpcCode.Cancelled, "context canceled");

    /// <summary>True for <see cref="Ok"/>.</summary>
    public bool IsOk => Code == GrpcCode.Ok;

    /// <summary>The value of the header <c>grpc-status</c>.</summary>
    internal string CodeText => CodeTexts[(int)Code];

    /// <summary>
    /// The value of the header <c>grpc-message</c>: UTF-8, with everything except printable ASCII percent-encoded.
    /// </summary>
    internal string EncodedMessage() =>
        !Message.AsSpan().ContainsAnyExceptInRange(' ', '~') && !Message.Contains('%', StringComparison.Ordinal)
            ? Message
            : string.Concat(Encoding.UTF8.GetBytes(Message).Select(
                static b => (char)b is >= ' ' and <= '~' and not '%' ? $"{(char)b}" : $"%{b:X2}"));
}
