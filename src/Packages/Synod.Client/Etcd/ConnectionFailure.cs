using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;

namespace Synod.Client.Etcd;

/// <summary>Explains why a connection failed, and what to check about TLS.</summary>
internal static class ConnectionFailure
{
    /// <summary>Only then is it certain that no server got the request.</summary>
    /// <remarks>A connect timeout arrives as a cancellation with a TimeoutException inside.</remarks>
    public static bool FailedToConnect(Exception cause) =>
        cause is HttpRequestException
        {
            HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError
                or HttpRequestError.SecureConnectionError,
        } || (cause is OperationCanceledException && cause.GetBaseException() is TimeoutException);

    /// <summary>
    /// A port with TLS closes a plain connection, and the exception depends on what the client did at that moment. So
    /// the advice depends only on whether the endpoint has ever answered.
    /// </summary>
    public static string DescribePlain(Exception cause, bool hasAnswered) =>
        hasAnswered || FailedToConnect(cause) || cause is OperationCanceledException
            ? ReasonOf(cause.GetBaseException())
            : "it was closed without an answer; if the server uses TLS, name the certificates (--profile, "
                + "--cacert, AuthorityFile), and begin its address with https://";

    public static string DescribeSecure(Exception cause, bool hasCertificate)
    {
        var root = cause.GetBaseException();
        var reason = ReasonOf(root);
        var advice = root switch
        {
            AuthenticationException when reason.Contains("NameMismatch", StringComparison.Ordinal) =>
                "use an address that the server's certificate contains",
            AuthenticationException when reason.Contains("certificate chain", StringComparison.Ordinal) =>
                "check the server's certificate and the authority (--cacert, AuthorityFile)",
            // With TLS 1.3 the client completes its handshake first, so a refusal looks like any closed connection,
            // or is an alert that OpenSSL reports.
            ObjectDisposedException or IOException or CryptographicException
                or SocketException { SocketErrorCode: SocketError.ConnectionReset or SocketError.Shutdown } =>
                hasCertificate
                    ? "if the server refused the client's certificate, its log says why"
                    : "the server may require a client certificate (--cert, CertificateFile)",
            _ => null,
        };
        return advice is null ? reason : $"{reason.TrimEnd('.')}; {advice}";
    }

    /// <summary>If the server closes during a write of the client, that write finds its stream disposed.</summary>
    private static string ReasonOf(Exception root) => root is ObjectDisposedException ? "it was closed" : root.Message;
}
