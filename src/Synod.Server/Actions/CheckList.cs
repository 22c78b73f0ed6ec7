using System.Net;
using System.Text.Json;
using Grpc.Core;
using Synod.Client.Etcd;
using Synod.Node.Checkup;
using Synod.Server.CommandLine;

namespace Synod.Server.Actions;

/// <summary>
/// The output of <c>synod check</c>. Each member has the reports of all others and applies the rules, so one answer is
/// enough. That also covers embedded members without a client address.
/// </summary>
internal sealed class CheckList(
    IReadOnlyList<Uri> endpoints, TimeSpan timeout, ClientCredentials credentials, TextWriter output, TextWriter error)
{
    private readonly List<string> _failures = [];
    private readonly EndpointCheck _check = new(endpoints, timeout, credentials);

    /// <param name="json">Whether each finding is a line of JSON.</param>
    /// <param name="ignored">The checks whose findings are left out.</param>
    /// <param name="cancellation">Ends the command.</param>
    /// <returns><see cref="ExitCode.Ok"/> only if the cluster was checked, and nothing was found.</returns>
    public async Task<int> PrintAsync(bool json, IReadOnlyCollection<string> ignored, CancellationToken cancellation)
    {
        await _check.CompareAsync(cancellation).ConfigureAwait(false);
        var all = await AskFirstAsync(cancellation).ConfigureAwait(false);
        if (all is null)
        {
            foreach (var failure in _failures.Append("the cluster was not checked").Distinct())
            {
                error.WriteLine($"synod: {failure}");
            }
            if (json)
            {
                // A program that reads only the output would take an empty one for a good result.
                var finding = new Finding(
                    "unchecked", "", string.Join("; ", _failures.Distinct()), "Remove that cause, and check again.");
                output.WriteLine(Json(finding));
            }
            return ExitCode.Failed;
        }
        // An unknown name changes no exit code, because scripts have such names, and a later release can know it.
        foreach (var name in ignored.Except([.. CheckNames.All, .. all.Select(static finding => finding.Check), ""]))
        {
            var hint = NearestNames.To(name, CheckNames.All) is [var near, ..] ? $"; did you mean {near}?" : "";
            error.WriteLine($"synod: --ignore: there is no check {name}{hint}");
        }
        var findings = all.FindAll(finding => !ignored.Contains(finding.Check));
        foreach (var line in json ? findings.Select(Json) : Lines(findings))
        {
            output.WriteLine(line);
        }
        return findings.Count == 0 ? ExitCode.Ok : ExitCode.Failed;
    }

    /// <summary>Findings that follow each other share the line with their remedy.</summary>
    private static IEnumerable<string> Lines(List<Finding> findings)
    {
        List<string[]> rows = [];
        for (var i = 0; i < findings.Count; i++)
        {
            var (check, member, problem, remedy) = findings[i];
            rows.Add([check, member.Length > 0 ? $"{member}: {problem}." : $"{problem}."]);
            if (i + 1 == findings.Count || findings[i + 1].Remedy != remedy)
            {
                rows.Add(["", $"Remedy: {remedy}"]);
            }
        }
        // The subject of a certificate could otherwise control the terminal.
        return rows.Count == 0 ? ["Nothing was found."] : Columns.Align(rows)
            .Select(static line => string.Concat(line.Select(static each => char.IsControl(each) ? ' ' : each)));
    }

    private static string Json(Finding finding) => JsonText.Write(json =>
    {
        json.WriteString("check", finding.Check);
        json.WriteString("member", finding.Member);
        json.WriteString("problem", finding.Problem);
        json.WriteString("remedy", finding.Remedy);
    });

    private static List<Finding> Read(byte[] page)
    {
        using var document = JsonDocument.Parse(page);
        return
        [
            .. document.RootElement.GetProperty("findings").EnumerateArray().Select(static each => new Finding(
                Text(each, "check"), Text(each, "member"), Text(each, "problem"), Text(each, "remedy"))),
        ];

        static string Text(JsonElement finding, string name) => finding.GetProperty(name).GetString() ?? "";
    }

    /// <summary>The findings of the first endpoint that has them; null if none has.</summary>
    private async Task<List<Finding>?> AskFirstAsync(CancellationToken cancellation)
    {
        foreach (var endpoint in endpoints)
        {
            using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            deadline.CancelAfter(timeout);
            try
            {
                return await AskAsync(endpoint, deadline.Token).ConfigureAwait(false);
            }
            catch (EtcdException failure)
            {
                _failures.Add(FailureText.Of(failure));
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                _failures.Add(FormattableString.Invariant(
                    $"{endpoint.Authority}: no answer within {timeout.TotalSeconds:0.###} s"));
            }
            catch (Exception e) when (
                e is HttpRequestException or JsonException or InvalidOperationException or KeyNotFoundException)
            {
                _failures.Add($"{endpoint.Authority}: its answer cannot be read: {e.Message}");
            }
        }
        return null;
    }

    private async Task<List<Finding>> AskAsync(Uri endpoint, CancellationToken cancellation)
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

    private sealed record Finding(string Check, string Member, string Problem, string Remedy);
}
