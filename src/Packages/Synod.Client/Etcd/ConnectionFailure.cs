using System.Net.Sockets;
using System.Security.Authentication;

namespace Synod.Client.Etcd;

/// <summary>Explains why a connection failed, and what to check about TLS.</summary>
internal static class ConnectionFailure
{
    public static string Describe(Exception cause, bool usesTls, bool hasCertificate)
    {
        if (!usesTls && IsUnanswered(cause))
        {
            return "it was closed without an answer; if the server uses TLS, name the certificates (--profile, "
                + "--cacert, AuthorityFile), and begin its address with https://";
        }
        var root = cause.GetBaseException();
        var reason = root is ObjectDisposedException ? "it was closed" : root.Message;
        var advice = root switch
        {
            // If the server closes during a write of the client, that write finds its stream disposed.
            _ when !usesTls => root is ObjectDisposedException || IsNotHttp2(cause)
                ? "if the server uses TLS, begin its address with https://"
                : null,
            AuthenticationException when reason.Contains("NameMismatch", StringComparison.Ordinal) =>
                "use an address that the server's certificate contains",
            AuthenticationException when reason.Contains("certificate chain", StringComparison.Ordinal) =>
                "check the server's certificate and the authority (--cacert, AuthorityFile)",
            // With TLS 1.3 the client completes its handshake first, so a refusal looks like any closed connection.
            ObjectDisposedException or IOException
                or SocketException { SocketErrorCode: SocketError.ConnectionReset or SocketError.Shutdown } =>
                hasCertificate
                    ? "if the server refused the client's certificate, its log says why"
                    : "the server may require a client certificate (--cert, CertificateFile)",
            _ => null,
        };
        return advice is null ? reason : $"{reason.TrimEnd('.')}; {advice}";
    }

    /// <summary>A port with TLS closes a plain connection before the first byte of an answer.</summary>
    private static bool IsUnanswered(Exception cause) =>
        cause is HttpRequestException { HttpRequestError: HttpRequestError.ResponseEnded }
        || (IsNotHttp2(cause)
            && cause.GetBaseException() is HttpIOException { HttpRequestError: HttpRequestError.ResponseEnded });

    /// <summary>Whether the server did not begin HTTP/2. A server that dies later gives another error.</summary>
    private static bool IsNotHttp2(Exception? cause) =>
        cause is HttpIOException { HttpRequestError: HttpRequestError.InvalidResponse }
        || (cause is not null && IsNotHttp2(cause.InnerException));
}
