using System.Net;
using System.Text.Json;
using Synod.Client.Etcd;
using Synod.Hosting.Certificates;
using Synod.Server.Actions;
using Synod.Server.CommandLine;

namespace Synod.Server.Trust;

/// <summary>Calls the <see cref="CertificatesPage"/> of the first endpoint that can serve it.</summary>
internal sealed class TrustCall(
    IReadOnlyList<Uri> endpoints, TimeSpan timeout, ClientCredentials credentials, EndpointCheck check)
{
    /// <summary>Longer than a node waits for the other members.</summary>
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(30);

    public Task<MemberTrust[]> AskAsync(CancellationToken cancellation) => RevokeAsync([], [], cancellation);

    /// <summary>The names are only for the audit trail.</summary>
    /// <exception cref="UserErrorException">The cluster has refused, or has not answered.</exception>
    public async Task<MemberTrust[]> RevokeAsync(ulong[] ids, string[] names, CancellationToken cancellation)
    {
        const int NamesMax = 16;
        var path = $"{CertificatesPage.Path}?names={Uri.EscapeDataString(string.Join('+', names.Take(NamesMax)))}";
        var body = JsonSerializer.SerializeToUtf8Bytes(ids, TrustJson.Default.UInt64Array);
        List<string> failures = [];
        await check.CompareAsync(cancellation).ConfigureAwait(false);
        foreach (var endpoint in endpoints)
        {
            try
            {
                var (status, text) = await PostAsync(endpoint, path, body, cancellation).ConfigureAwait(false);
                switch (status)
                {
                    case HttpStatusCode.OK:
                        return JsonSerializer.Deserialize(text, TrustJson.Default.MemberTrustArray) is [_, ..] members
                            ? members
                            : throw new JsonException();
                    case HttpStatusCode.Conflict or HttpStatusCode.Forbidden:
                        throw new UserErrorException(text, ExitCode.Failed);
                    case HttpStatusCode.NotFound:
                        failures.Add($"{endpoint.Authority} keeps no revocations; is it a client port of Synod?");
                        break;
                    default:
                        failures.Add($"{endpoint.Authority}: {text}");
                        break;
                }
            }
            catch (EtcdException e)
            {
                failures.Add(FailureText.Of(e));
            }
            catch (Exception e) when (e is HttpRequestException or OperationCanceledException or JsonException)
            {
                failures.Add($"{endpoint.Authority}: no answer");
            }
        }
        throw new UserErrorException(string.Join("; ", failures), ExitCode.Failed);
    }

    private async Task<(HttpStatusCode, string)> PostAsync(
        Uri endpoint, string path, byte[] body, CancellationToken cancellation)
    {
        await check.AdmitAsync(endpoint, cancellation).ConfigureAwait(false);
        using var client = new EtcdClient([endpoint], timeout, credentials: credentials);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(AnswerTimeout + timeout);
        using var answer = await client.PostAsync(path, body, deadline.Token).ConfigureAwait(false);
        var text = await answer.Content.ReadAsStringAsync(deadline.Token).ConfigureAwait(false);
        return (answer.StatusCode, text.Trim());
    }
}
