using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Grpc.Core;
using Synod.Client.Etcd;
using Synod.Hosting.Load;
using Synod.Hosting.Usage;
using Synod.Server.Actions;

namespace Synod.Server.Usage;

/// <summary>The data below a prefix. Without a store, these are the keys of etcd and of Redis.</summary>
internal sealed record UsagePart(string? Store, string Prefix);

/// <summary>Asks the first endpoint that has the usage. Each failure is an <see cref="EtcdException"/>.</summary>
internal sealed class UsageCall(
    IReadOnlyList<Uri> endpoints, TimeSpan timeout, ClientCredentials credentials, EndpointCheck check)
{
    /// <summary>A member that has begun its answer gets this time for its walk.</summary>
    private static readonly TimeSpan WorkTimeout = TimeSpan.FromMinutes(5);

    public Task<SpaceReport> SpaceAsync(UsagePart? part, int top, CancellationToken cancellation)
    {
        var store = part?.Store is { } name ? $"&store={name}" : "";
        var path = $"{UsagePages.SpacePath}?top={top}{store}&prefix={Uri.EscapeDataString(part?.Prefix ?? "")}";
        return GetAsync(path, UsageJson.Default.SpaceReport, cancellation);
    }

    public Task<LoadReport> LoadAsync(int seconds, CancellationToken cancellation) =>
        GetAsync($"{UsagePages.LoadPath}?seconds={seconds}", UsageJson.Default.LoadReport, cancellation);

    private static async Task<string> RefusalOfAsync(HttpResponseMessage answer, CancellationToken cancellation) =>
        answer.StatusCode switch
        {
            HttpStatusCode.Unauthorized => FailureText.NeedsUser,
            HttpStatusCode.NotFound =>
                "it cannot count its usage; name the client port of a member that is newer than 0.5.0 in --endpoints",
            _ when answer.Content.Headers.ContentType?.MediaType == "application/json" => NameText.Of(
                (await ReadAsync(answer, UsageJson.Default.UsageProblem, cancellation).ConfigureAwait(false)).Message),
            var status => $"it answers with the HTTP status {(int)status}",
        };

    private static async Task<T> ReadAsync<T>(
        HttpResponseMessage answer, JsonTypeInfo<T> type, CancellationToken cancellation) =>
        await answer.Content.ReadFromJsonAsync(type, cancellation).ConfigureAwait(false)
        ?? throw new JsonException("It is empty.");

    private async Task<T> GetAsync<T>(string path, JsonTypeInfo<T> type, CancellationToken cancellation)
    {
        List<EtcdException> failures = [];
        foreach (var endpoint in endpoints)
        {
            try
            {
                await check.AdmitAsync(endpoint, cancellation).ConfigureAwait(false);
                return await GetAsync(endpoint, path, type, cancellation).ConfigureAwait(false);
            }
            catch (EtcdException e)
            {
                failures.Add(e);
            }
        }
        var reasons = string.Join("; ", failures.Select(FailureText.Of).Distinct());
        throw new EtcdException(StatusCode.Unavailable, RequestOutcome.NotDone, reasons);
    }

    private async Task<T> GetAsync<T>(Uri endpoint, string path, JsonTypeInfo<T> type, CancellationToken cancellation)
    {
        using var client = new EtcdClient([endpoint], timeout, credentials: credentials);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(timeout);
        try
        {
            using var answer = await client.GetAsync(path, deadline.Token).ConfigureAwait(false);
            if (!answer.IsSuccessStatusCode)
            {
                throw Failure(await RefusalOfAsync(answer, deadline.Token).ConfigureAwait(false));
            }
            deadline.CancelAfter(WorkTimeout + timeout);
            return await ReadAsync(answer, type, deadline.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw Failure("no answer in time; see synod status, or raise --timeout");
        }
        catch (Exception e) when (e is HttpRequestException or IOException or JsonException)
        {
            throw Failure($"its answer cannot be read: {e.Message}");
        }

        EtcdException Failure(string why) =>
            new(StatusCode.Unavailable, RequestOutcome.NotDone, $"{endpoint.Authority}: {why}");
    }
}
