using System.Net;
using System.Text.Json;
using Synod.Client.Etcd;
using Synod.Hosting.Backup;
using Synod.Hosting.Http;
using Synod.Server.Actions;

namespace Synod.Server.Archives;

/// <summary>Fetches a backup from the first member that can write one, and verifies it while it arrives.</summary>
internal static class BackupDownload
{
    /// <summary>Longer than a member waits for one of its stores.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(90);

    /// <summary>For the login and the first bytes, which wait for no store.</summary>
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(30);

    /// <exception cref="BackupException">No member has sent a whole backup.</exception>
    public static async Task<BackupSummary> RunAsync(
        IReadOnlyList<Uri> endpoints, ClientCredentials credentials, Stream file, Action<BackupProgress> progress,
        CancellationToken cancellation)
    {
        var check = new EndpointCheck(endpoints, AnswerTimeout, credentials);
        await check.CompareAsync(cancellation).ConfigureAwait(false);
        List<string> refusals = [];
        foreach (var endpoint in endpoints)
        {
            using var client = new EtcdClient([endpoint], AnswerTimeout, credentials: credentials);
            using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            silence.CancelAfter(AnswerTimeout);
            try
            {
                await check.AdmitAsync(endpoint, silence.Token).ConfigureAwait(false);
                using var response = await client.GetAsync("/backup", silence.Token).ConfigureAwait(false);
                if (response.IsSuccessStatusCode)
                {
                    var body = await response.Content.ReadAsStreamAsync(silence.Token).ConfigureAwait(false);
                    using var copying = new CopyingStream(body, file, silence);
                    return BackupFile.Verify(copying, progress, cancellation);
                }
                refusals.Add(
                    $"{endpoint.Authority}: {await ReasonAsync(response, silence.Token).ConfigureAwait(false)}");
            }
            catch (EtcdException e)
            {
                refusals.Add(e.Message);
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested && file.Position == 0)
            {
                refusals.Add($"{endpoint.Authority}: no answer in time");
            }
            catch (OperationCanceledException e) when (!cancellation.IsCancellationRequested)
            {
                throw new BackupException($"{endpoint.Authority} has sent nothing for {SilenceMax.TotalSeconds} s", e);
            }
        }
        throw new BackupException(string.Join("; ", refusals));
    }

    private static async Task<string> ReasonAsync(HttpResponseMessage response, CancellationToken cancellation)
    {
        if (response.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden)
        {
            return "a backup needs a user with the role root (--user NAME:PASSWORD)";
        }
        if (response.StatusCode == HttpStatusCode.NotFound)
        {
            return "this address serves no backups. Use the client port of a server, or the ClientUrl of an "
                + "application. With the package Synod 0.3.0 or older, call SynodNode.BackupAsync instead";
        }
        try
        {
            using var page = JsonDocument.Parse(
                await response.Content.ReadAsStringAsync(cancellation).ConfigureAwait(false));
            return page.RootElement.GetProperty("message").GetString() ?? "";
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            return $"the answer has the status {(int)response.StatusCode}; is this a client port of Synod?";
        }
    }

    /// <summary>Writes all that is read from a response to a file.</summary>
    private sealed class CopyingStream(Stream body, Stream file, CancellationTokenSource silence) : SequentialStream
    {
        public override bool CanRead => true;

        public override int Read(byte[] buffer, int offset, int count)
        {
            silence.CancelAfter(SilenceMax);
            try
            {
                count = body.ReadAsync(buffer, offset, count, silence.Token).GetAwaiter().GetResult();
            }
            catch (IOException e)
            {
                throw new BackupException($"the connection to the member broke: {e.Message}", e);
            }
            silence.CancelAfter(Timeout.InfiniteTimeSpan);
            file.Write(buffer, offset, count);
            return count;
        }
    }
}
