using System.Globalization;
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

    public static bool Serves(HttpRequest request) => request
        is { Path.Value: "/backup", Method: "GET" or "HEAD" } or { Path.Value: "/backup/saved", Method: "POST" };

    public static Task ServeAsync(HttpContext http, HostedNode node, AuditClient client) =>
        HttpMethods.IsPost(http.Request.Method) ? CountAsync(http, node) : SendAsync(http, node, client);

    /// <summary>Only the client knows whether the bytes that were sent have reached a disk.</summary>
    private static Task CountAsync(HttpContext http, HostedNode node)
    {
        // Without TLS, browsers do not say that a form comes from another site. They always name its origin.
        if (http.Request.Headers.Origin.Count > 0)
        {
            return Answers.Error(http, StatusCodes.Status403Forbidden, "A web page cannot report a backup.");
        }
        var text = (string?)http.Request.Query["age"] ?? "0";
        if (!int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var seconds))
        {
            return Answers.Error(http, StatusCodes.Status400BadRequest, "The age must be a whole number of seconds.");
        }
        node.CountBackup(seconds);
        http.Response.StatusCode = StatusCodes.Status204NoContent;
        return Task.CompletedTask;
    }

    private static async Task SendAsync(HttpContext http, HostedNode node, AuditClient client)
    {
        http.Response.ContentType = "application/octet-stream";
        if (HttpMethods.IsHead(http.Request.Method))
        {
            return;
        }
        try
        {
            var sent = await node.BackupAsync(http.Response.Body, client, http.RequestAborted).ConfigureAwait(false);
            if (sent.Warning is null && !http.Request.Query.ContainsKey("confirms"))
            {
                node.Upkeep.NoteUnconfirmedBackup();
            }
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
