using System.Diagnostics;
using System.Net;
using System.Text.Json;
using Synod.Client.Etcd;
using Synod.Hosting.Backup;
using Synod.Hosting.Http;
using Synod.KeyValue.Access;
using Synod.Server.Actions;

namespace Synod.Server.Archives;

/// <summary>
/// Fetches a backup from the first member that can write one, and verifies it while it arrives. An interrupted backup
/// begins again, unless it goes to a pipe.
/// </summary>
internal sealed class BackupDownload(IReadOnlyList<Uri> endpoints, ClientCredentials credentials, ProgressLine line)
{
    private const int AttemptsMax = 3;

    /// <summary>Longer than a member waits for one of its stores.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(90);

    /// <summary>For the login and the first bytes, which wait for no store.</summary>
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(30);

    /// <summary>After an interruption, the members get this time to restart or to finish their change.</summary>
    private static readonly TimeSpan RecoveryMax = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromMilliseconds(250);

    /// <summary>The endpoint that was asked last is at the end, so that a repetition begins with another one.</summary>
    private readonly Queue<Uri> _endpoints = new(endpoints);
    private readonly EndpointCheck _check = new(endpoints, AnswerTimeout, credentials);

    /// <summary>The member that has last begun to send, and the timestamp of the request.</summary>
    private (Uri Endpoint, long AskedAt)? _source;

    /// <exception cref="BackupException">No member has sent a whole backup.</exception>
    public async Task<BackupSummary> RunAsync(Stream file, CancellationToken cancellation)
    {
        await _check.CompareAsync(cancellation).ConfigureAwait(false);
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                var patience = attempt == 1 ? TimeSpan.Zero : RecoveryMax;
                return await FetchAsync(file, patience, cancellation).ConfigureAwait(false);
            }
            // A backup that is too slow would delay the writes again.
            catch (BackupException e) when (
                e is { WasInterrupted: true, WasTooSlow: false } && attempt < AttemptsMax && file.CanSeek)
            {
                line.Restart($"synod: the backup begins again after attempt {attempt} of {AttemptsMax}: {e.Message}");
                _source = null;
                file.Position = 0;
                file.SetLength(0);
            }
        }
    }

    /// <summary>Tells the member that its backup is saved, so that the status counts it.</summary>
    /// <returns>Why that has failed, or null.</returns>
    public async Task<string?> ConfirmAsync(CancellationToken cancellation)
    {
        var (endpoint, askedAt) = _source!.Value;
        using var client = new EtcdClient([endpoint], AnswerTimeout, credentials: credentials);
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        silence.CancelAfter(AnswerTimeout);
        try
        {
            var path = $"/backup/saved?age={(int)Stopwatch.GetElapsedTime(askedAt).TotalSeconds}";
            using var response = await client.PostAsync(path, [], silence.Token).ConfigureAwait(false);
            return response.IsSuccessStatusCode
                ? null
                : await ReasonAsync(response, silence.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is EtcdException or HttpRequestException or OperationCanceledException)
        {
            return e.Message;
        }
    }

    private async Task<BackupSummary> FetchAsync(Stream file, TimeSpan patience, CancellationToken cancellation)
    {
        var began = Stopwatch.GetTimestamp();
        while (true)
        {
            List<string> refusals = [];
            if (await TryEachAsync(file, refusals, cancellation).ConfigureAwait(false) is { } summary)
            {
                return summary;
            }
            if (Stopwatch.GetElapsedTime(began) >= patience)
            {
                throw new BackupException(string.Join("; ", refusals));
            }
            await Task.Delay(AskAgainAfter, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Returns null if no member begins a backup.</summary>
    private async Task<BackupSummary?> TryEachAsync(Stream file, List<string> refusals, CancellationToken cancellation)
    {
        for (var left = _endpoints.Count; left > 0; left--)
        {
            var endpoint = _endpoints.Dequeue();
            _endpoints.Enqueue(endpoint);
            using var client = new EtcdClient([endpoint], AnswerTimeout, credentials: credentials);
            using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            silence.CancelAfter(AnswerTimeout);
            try
            {
                await _check.AdmitAsync(endpoint, silence.Token).ConfigureAwait(false);
                var askedAt = Stopwatch.GetTimestamp();
                using var response = await client.GetAsync("/backup?confirms", silence.Token).ConfigureAwait(false);
                if (response.IsSuccessStatusCode)
                {
                    _source = (endpoint, askedAt);
                    var body = await response.Content.ReadAsStreamAsync(silence.Token).ConfigureAwait(false);
                    using var copying = new CopyingStream(body, file, silence);
                    return BackupFile.Verify(
                        copying, at => line.Show($"saving {at.Store}", at.Bytes, at.BytesEstimated), cancellation);
                }
                refusals.Add(
                    $"{endpoint.Authority}: {await ReasonAsync(response, silence.Token).ConfigureAwait(false)}");
            }
            catch (EtcdException e)
            {
                refusals.Add(e.Message);
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested && _source is null)
            {
                refusals.Add($"{endpoint.Authority}: no answer in time");
            }
            catch (OperationCanceledException e) when (!cancellation.IsCancellationRequested)
            {
                throw new BackupException($"{endpoint.Authority} has sent nothing for {SilenceMax.TotalSeconds} s", e)
                {
                    WasInterrupted = true,
                };
            }
        }
        return null;
    }

    private static async Task<string> ReasonAsync(HttpResponseMessage response, CancellationToken cancellation)
    {
        if (response.StatusCode == HttpStatusCode.Unauthorized)
        {
            return $"a backup needs a user with the role root or {AccessState.BackupRole} (--user NAME:PASSWORD)";
        }
        if (response.StatusCode == HttpStatusCode.NotFound)
        {
            return "this address serves no backups. Use the client port of a server, or the ClientUrl of an "
                + "application";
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
                throw new BackupException($"the connection to the member broke: {e.Message}", e)
                {
                    WasInterrupted = true,
                };
            }
            silence.CancelAfter(Timeout.InfiniteTimeSpan);
            file.Write(buffer, offset, count);
            return count;
        }
    }
}
