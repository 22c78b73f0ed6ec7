using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using Grpc.Core;
using Synod.Client.Etcd;
using Synod.Node.Checkup;

namespace Synod.Server.Actions;

/// <summary>
/// Gets the findings of a cluster. Each member has the reports of all that it hears, so one answer is usually enough.
/// That also covers embedded members without a client address. If a member is silent, the others are asked too.
/// </summary>
internal sealed class CheckCall(IReadOnlyList<Uri> endpoints, TimeSpan timeout, ClientCredentials credentials)
{
    private readonly ConcurrentQueue<string> _failures = [];
    private readonly EndpointCheck _check = new(endpoints, timeout, credentials);

    /// <summary>Why endpoints have given no answer.</summary>
    public IEnumerable<string> Failures => _failures;

    /// <returns>The findings in the view of the majority; null if no member has answered.</returns>
    /// <exception cref="CommandLine.UserErrorException">The endpoints belong to different clusters.</exception>
    public async Task<List<Finding>?> FindAsync(CancellationToken cancellation)
    {
        await _check.CompareAsync(cancellation).ConfigureAwait(false);
        List<Uri> asked = [];
        foreach (var endpoint in endpoints)
        {
            asked.Add(endpoint);
            if (await TryAskAsync(endpoint, cancellation).ConfigureAwait(false) is { } first)
            {
                var others = first.MissesMembers() ? AddressesBeside(first).Except(asked) : [];
                var views = await Task.WhenAll(others.Select(other => TryAskAsync(other, cancellation)))
                    .ConfigureAwait(false);
                return CheckView.Merge([first, .. views.OfType<CheckView>()]);
            }
        }
        return null;
    }

    public static Finding FindingOf(JsonElement json) =>
        new(Text(json, "check"), Text(json, "member"), Text(json, "problem"), Text(json, "remedy"));

    public static CheckView Read(byte[] page)
    {
        using var document = JsonDocument.Parse(page);
        var root = document.RootElement;
        var findings = root.GetProperty("findings").EnumerateArray().Select(FindingOf);
        return root.TryGetProperty("endpoints", out var urls)
            ? new(Text(root, "member"), [.. findings], [.. urls.EnumerateArray().Select(static url => url.ToString())])
            : new("", [.. findings], []);
    }

    /// <summary>Whether <see cref="Read"/> has refused a page with this exception.</summary>
    public static bool IsUnreadable(Exception e) =>
        e is JsonException or InvalidOperationException or KeyNotFoundException;

    private static string Text(JsonElement parent, string name) => parent.GetProperty(name).GetString() ?? "";

    /// <summary>A login that was given for TLS never goes to an announced address without it.</summary>
    private IEnumerable<Uri> AddressesBeside(CheckView view) => endpoints.Concat(
        from url in view.Endpoints
        let address = Uri.TryCreate(url, UriKind.Absolute, out var parsed) ? parsed : null
        where address?.Scheme == Uri.UriSchemeHttps || endpoints.Any(given => given.Scheme == address?.Scheme)
        select address);

    private async Task<CheckView?> TryAskAsync(Uri endpoint, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(timeout);
        try
        {
            var isForeign = !endpoints.Contains(endpoint)
                && await _check.IsForeignAsync(endpoint, deadline.Token).ConfigureAwait(false);
            return isForeign ? null : await AskAsync(endpoint, deadline.Token).ConfigureAwait(false);
        }
        catch (EtcdException failure)
        {
            _failures.Enqueue(FailureText.Of(failure));
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            _failures.Enqueue(FormattableString.Invariant(
                $"{endpoint.Authority}: no answer within {timeout.TotalSeconds:0.###} s"));
        }
        catch (Exception e) when (e is HttpRequestException || IsUnreadable(e))
        {
            _failures.Enqueue($"{endpoint.Authority}: its answer cannot be read: {e.Message}");
        }
        return null;
    }

    private async Task<CheckView> AskAsync(Uri endpoint, CancellationToken cancellation)
    {
        using var client = new EtcdClient([endpoint], timeout, credentials: credentials);
        using var answer = await client.GetAsync("/check", cancellation).ConfigureAwait(false);
        if (answer.IsSuccessStatusCode)
        {
            await _check.AdmitAsync(endpoint, cancellation).ConfigureAwait(false);
            return Read(await answer.Content.ReadAsByteArrayAsync(cancellation).ConfigureAwait(false));
        }
        var why = answer.StatusCode switch
        {
            HttpStatusCode.NotFound => "it cannot check its cluster; is it a client port of Synod?",
            HttpStatusCode.Unauthorized => FailureText.NeedsUser,
            HttpStatusCode.ServiceUnavailable => "it is not part of a cluster now, or it is busy; see synod status",
            var status => $"it answers with the HTTP status {(int)status}",
        };
        throw new EtcdException(StatusCode.Unavailable, RequestOutcome.NotDone, $"{endpoint.Authority}: {why}");
    }
}
