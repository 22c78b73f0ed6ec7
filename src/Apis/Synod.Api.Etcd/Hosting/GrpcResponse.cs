using Microsoft.AspNetCore.Http;
using Synod.Api.Etcd.Protocol;

namespace Synod.Api.Etcd.Hosting;

/// <summary>Writes the headers and trailers of gRPC responses.</summary>
internal static class GrpcResponse
{
    private const string ContentType = "application/grpc";
    private const string StatusHeader = "grpc-status";
    private const string MessageHeader = "grpc-message";
    private const string OutcomeHeader = "synod-outcome";

    /// <summary>Whether the content type is gRPC with protobuf, also with a suffix or parameters.</summary>
    public static bool IsGrpc(string? contentType)
    {
        if (contentType is null || !contentType.StartsWith(ContentType, StringComparison.OrdinalIgnoreCase))
        {
            return false;
        }
        var rest = contentType.AsSpan(ContentType.Length);
        return rest.IsEmpty || rest[0] == ';' || rest.StartsWith("+proto", StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Begins a response with messages.</summary>
    public static void Begin(HttpResponse response) => response.ContentType = ContentType;

    /// <summary>The headers with the status of a response that has no messages.</summary>
    public static IEnumerable<(string Name, string Value)> FieldsOf(GrpcStatus status)
    {
        yield return (StatusHeader, status.CodeText);
        if (!status.IsOk)
        {
            yield return (MessageHeader, status.EncodedMessage());
        }
        if (status == EtcdErrors.NoSpace)
        {
            yield return (OutcomeHeader, "not-done"); // After the same error of etcd, the outcome is unknown.
        }
    }

    /// <summary>
    /// Ends a response. If nothing was sent yet, the status is in the headers and there are no trailers. This is how
    /// gRPC distinguishes a refused call from a broken stream.
    /// </summary>
    public static void End(HttpResponse response, GrpcStatus status, bool bodyBegun)
    {
        if (!bodyBegun && !response.HasStarted)
        {
            response.ContentType = ContentType;
            foreach (var (name, value) in FieldsOf(status))
            {
                response.Headers[name] = value;
            }
            return;
        }
        response.AppendTrailer(StatusHeader, status.CodeText);
        if (!status.IsOk)
        {
            response.AppendTrailer(MessageHeader, status.EncodedMessage());
        }
    }
}
