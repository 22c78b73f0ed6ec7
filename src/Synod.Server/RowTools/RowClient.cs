using System.Globalization;
using System.Net;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Synod.Api.Console.Data;
using Synod.Api.Console.Tables;
using Synod.Client.Etcd;
using Synod.Hosting.Http;
using Synod.Server.Actions;
using Synod.Server.CommandLine;

namespace Synod.Server.RowTools;

/// <summary>
/// Asks the first instance of an application that can serve, and then stays with it. During a deployment, another one
/// could read the same lines with other types.
/// </summary>
internal sealed class RowClient(
    IReadOnlyList<Uri> endpoints, ClientCredentials credentials, TimeSpan timeout, OneCluster? cluster = null)
    : IDisposable
{
    private readonly EtcdClient[] _clients =
        [.. endpoints.Select(endpoint => new EtcdClient([endpoint], timeout, credentials: credentials))];

    private readonly EndpointCheck _check = new(endpoints, timeout, credentials, cluster);
    private EtcdClient? _chosen;

    /// <summary>The approximate size of the export that is being read.</summary>
    public long BytesEstimated { get; private set; }

    public async Task<TableRow[]> TablesAsync(TableName only, CancellationToken cancellation)
    {
        using var response = await SendAsync($"tables?{only.Query}", null, cancellation).ConfigureAwait(false);
        return await ReadAsync(response, RowJson.Default.TableRowArray, cancellation).ConfigureAwait(false);
    }

    /// <exception cref="IOException">The answer is incomplete.</exception>
    public async IAsyncEnumerable<string> LinesAsync(
        string request, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var response = await SendAsync(request, null, cancellation).ConfigureAwait(false);
        if (response.Headers.TryGetValues(RowJson.EstimateHeader, out var values)
            && long.TryParse(values.First(), CultureInfo.InvariantCulture, out var bytes))
        {
            BytesEstimated = bytes;
        }
        using var body = new StreamReader(await response.Content.ReadAsStreamAsync(cancellation).ConfigureAwait(false));
        while (await body.ReadLineAsync(cancellation).AsTask().WaitAsync(timeout, cancellation).ConfigureAwait(false)
            is { } line)
        {
            yield return line;
        }
    }

    /// <summary>An edit whose answer is lost has an unknown outcome, and is not sent again.</summary>
    public async Task<EditResult[]> EditAsync(EditRequest request, CancellationToken cancellation)
    {
        if (_chosen is null)
        {
            // A read chooses the instance, because only a read can move on after any failure.
            await TablesAsync(new TableName(request.Rows[0].State, ""), cancellation).ConfigureAwait(false);
        }
        var body = JsonSerializer.SerializeToUtf8Bytes(request, RowJson.Readable.EditRequest);
        try
        {
            using var response = await SendAsync("edit", body, cancellation).ConfigureAwait(false);
            return await ReadAsync(response, RowJson.Default.EditResultArray, cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (e is EtcdException or IOException or TimeoutException or OperationCanceledException)
        {
            var isNotDone = request.IsDryRun || e is EtcdException { Outcome: RequestOutcome.NotDone };
            var result = new EditResult(isNotDone ? EditOutcome.Failed : EditOutcome.Unknown, ReasonOf(e));
            return [.. request.Rows.Select(_ => result)];
        }
    }

    public void Dispose() => Array.ForEach(_clients, static client => client.Dispose());

    public static string ReasonOf(Exception failure) => failure switch
    {
        OperationCanceledException => "interrupted",
        TimeoutException => "no answer in time",
        _ => failure.Message,
    };

    private async Task<HttpResponseMessage> SendAsync(string request, byte[]? edit, CancellationToken cancellation)
    {
        if (_chosen is null)
        {
            await _check.CompareAsync(cancellation).ConfigureAwait(false);
        }
        List<string> refusals = [];
        foreach (var client in _chosen is null ? _clients : [_chosen])
        {
            var address = client.Endpoints.Single().Authority;
            try
            {
                if (_chosen is null)
                {
                    await _check.AdmitAsync(client.Endpoints.Single(), cancellation).ConfigureAwait(false);
                }
                var path = $"/rows/{request}";
                var sending = edit is null
                    ? client.GetAsync(path, cancellation)
                    : client.PostAsync(path, edit, cancellation);
                var response = await sending.WaitAsync(timeout, cancellation).ConfigureAwait(false);
                // A web application can answer every path with its start page.
                if (response.IsSuccessStatusCode && IsJson(response))
                {
                    _chosen = client;
                    return response;
                }
                using (response)
                {
                    var refusal = await RefusalAsync(response, cancellation).ConfigureAwait(false);
                    // A proxy can send such a status after the instance has made an edit.
                    throw response.StatusCode >= HttpStatusCode.InternalServerError
                        ? new IOException(refusal)
                        : new UserErrorException(refusal, ExitCode.Failed);
                }
            }
            catch (Exception e) when (edit is null && e is EtcdException or IOException or TimeoutException)
            {
                refusals.Add(e is EtcdException ? e.Message : $"{address}: {ReasonOf(e)}");
            }
        }
        throw new UserErrorException(string.Join("; ", refusals), ExitCode.Failed) { IsTemporary = true };
    }

    private static bool IsJson(HttpResponseMessage response) =>
        response.Content.Headers.ContentType?.MediaType is PlainPage.Json or "application/jsonl";

    /// <exception cref="IOException">The answer does not come from the API for rows.</exception>
    private async Task<string> RefusalAsync(HttpResponseMessage response, CancellationToken cancellation)
    {
        if (!IsJson(response))
        {
            throw new IOException(
                $"it serves no rows (status {(int)response.StatusCode}). Use the ClientUrl of an application");
        }
        return response.StatusCode == HttpStatusCode.Unauthorized
            ? "the cluster needs a login: add --user NAME:PASSWORD"
            : (await ReadAsync(response, RowJson.Default.Problem, cancellation).ConfigureAwait(false)).Message;
    }

    private async Task<T> ReadAsync<T>(
        HttpResponseMessage response, JsonTypeInfo<T> type, CancellationToken cancellation)
    {
        try
        {
            var body = await response.Content.ReadAsByteArrayAsync(cancellation).WaitAsync(timeout, cancellation)
                .ConfigureAwait(false);
            return JsonSerializer.Deserialize(body, type) ?? throw new JsonException("It is null.");
        }
        catch (Exception e) when (e is JsonException or HttpRequestException)
        {
            throw new IOException($"the answer cannot be read: {e.Message}", e);
        }
    }
}
