using System.Net.Sockets;

namespace Synod.Transport;

/// <summary>Why connections end, as texts for log lines.</summary>
internal static class CloseReasons
{
    public const string EndOfStream = "the peer closed the connection";
    public const string Replaced = "replaced by a newer connection from the same peer";
    public const string Goodbye = "the peer shut down normally";
    public const string Stopping = "this node is stopping";

    public static string OfTls(Exception failure) =>
        failure.InnerException is SocketException cause ? Of(cause.SocketErrorCode) : failure.Message.TrimEnd('.');

    public static string Of(SocketError error) => error switch
    {
        SocketError.ConnectionReset or SocketError.Shutdown => "reset by the peer",
        SocketError.ConnectionAborted or SocketError.OperationAborted => "aborted by this machine",
        SocketError.ConnectionRefused => "connection refused: no process listens on that port",
        SocketError.TimedOut => "timed out: the peer's machine does not answer",
        SocketError.HostUnreachable or SocketError.NetworkUnreachable => "no route to the peer's machine",
        SocketError.HostNotFound or SocketError.NoData or SocketError.TryAgain => "the host name cannot be resolved",
        _ => new SocketException((int)error).Message,
    };
}
