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

    /// <summary>
    /// Ends a response. If nothing was sent yet, the status is in the headers and there are no trailers. This is how
    /// gRPC distinguishes a refused call from a broken stream.
    /// </summary>
    public static void End(HttpResponse response, GrpcStatus status, bool bodyBegun)
    {
        if (!bodyBegun && !response.HasStarted)
        {
            response.ContentType = ContentType;
            response.Headers[StatusHeader] = status.CodeText;
            if (!status.IsOk)
            {
                response.Headers[MessageHeader] = status.EncodedMessage();
            }
            if (status == EtcdErrors.NoSpace)
            {
                response.Headers[OutcomeHeader] = "not-done"; // After the same error of etcd, the outcome is unknown.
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
