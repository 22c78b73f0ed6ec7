using System.Net.WebSockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;

namespace Synod.Hosting.Http;

/// <summary>
/// Distinguishes a client that has disconnected from a fault of the server. A disconnected client is normal and must
/// not be logged as an error.
/// </summary>
internal static class ClientGone
{
    /// <summary>
    /// The time within which Kestrel cancels the token of an aborted request after the request's pipes have failed.
    /// </summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);

    /// <summary>Whether an exception means that the client has disconnected.</summary>
    /// <param name="exception">What the request threw.</param>
    /// <param name="grace">How long to wait for <paramref name="aborted"/> if the exception alone is ambiguous.</param>
    /// <param name="aborted">Cancelled by Kestrel when the request is aborted.</param>
    public static async ValueTask<bool> IsAsync(Exception exception, TimeSpan grace, CancellationToken aborted)
    {
        // These exceptions come only from a connection that is closed or broken.
        if (exception is OperationCanceledException or ConnectionAbortedException or ConnectionResetException
            or WebSocketException)
        {
            return true;
        }
        if (exception is not (IOException or BadHttpRequestException or InvalidOperationException))
        {
            return false;
        }
        // Kestrel fails the pipes of a request first and cancels its token a moment later, on another thread.
        await Task.Delay(grace, aborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return aborted.IsCancellationRequested;
    }
}
