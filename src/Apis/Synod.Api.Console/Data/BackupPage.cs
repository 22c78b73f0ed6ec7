using Microsoft.AspNetCore.Http;
using Synod.Hosting;
using Synod.Hosting.Audit;
using Synod.Hosting.Backup;

namespace Synod.Api.Console.Data;

/// <summary><c>/backup</c>: a backup of all stores. A failure after the first byte breaks the response.</summary>
internal static class BackupPage
{
    /// <summary>The time for the bytes in the buffers of the connection, because an abort discards them.</summary>
    private static readonly TimeSpan Drain = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SlowDrain = TimeSpan.FromMinutes(3);

    public static async Task ServeAsync(HttpContext http, HostedNode node, AuditClient client)
    {
        http.Response.ContentType = "application/octet-stream";
        if (HttpMethods.IsHead(http.Request.Method))
        {
            return;
        }
        try
        {
            await node.BackupAsync(http.Response.Body, client, http.RequestAborted).ConfigureAwait(false);
        }
        catch (BackupException e) when (!http.Response.HasStarted)
        {
            await Answers.Error(http, StatusCodes.Status503ServiceUnavailable, e.Message).ConfigureAwait(false);
        }
        catch (BackupException e)
        {
            // The last record has the reason. A client that only saves the bytes must not see a complete response.
            await Task.Delay(e.WasTooSlow ? SlowDrain : Drain, http.RequestAborted)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            http.Abort();
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            http.Abort(); // The client is gone or stalls.
        }
    }
}
