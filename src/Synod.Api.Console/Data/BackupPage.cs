using System.Diagnostics;
using Microsoft.AspNetCore.Http;
using Synod.Hosting;
using Synod.Hosting.Backup;

namespace Synod.Api.Console.Data;

/// <summary><c>/backup</c>: a backup of all stores. A failure after the first byte breaks the response.</summary>
internal static class BackupPage
{
    private const double DrainSecondsMax = 60;

    public static async Task ServeAsync(HttpContext http, HostedNode node)
    {
        http.Response.ContentType = "application/octet-stream";
        if (HttpMethods.IsHead(http.Request.Method))
        {
            return;
        }
        var began = Stopwatch.GetTimestamp();
        try
        {
            await node.BackupAsync(http.Response.Body, http.RequestAborted).ConfigureAwait(false);
        }
        catch (BackupException e) when (!http.Response.HasStarted)
        {
            await Answers.Error(http, StatusCodes.Status503ServiceUnavailable, e.Message).ConfigureAwait(false);
        }
        catch (BackupException)
        {
            // The last record has the reason. A client that only saves the bytes must not see a complete response.
            // The abort discards unread bytes, so a client that has been slow gets more time for them.
            var seconds = Math.Clamp(Stopwatch.GetElapsedTime(began).TotalSeconds, 1, DrainSecondsMax);
            await Task.Delay(TimeSpan.FromSeconds(seconds), http.RequestAborted)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            http.Abort();
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            http.Abort(); // The client is gone or stalls.
        }
    }
}
