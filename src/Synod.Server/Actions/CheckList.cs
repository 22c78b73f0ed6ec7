using Synod.Client.Etcd;
using Synod.Node.Checkup;
using Synod.Server.CommandLine;
using Synod.Server.Setup;
using Synod.Server.Usage;

namespace Synod.Server.Actions;

/// <summary>The output of <c>synod check</c>.</summary>
internal sealed class CheckList(
    IReadOnlyList<Uri> endpoints, TimeSpan timeout, ClientCredentials credentials, TextWriter output, TextWriter error)
{
    private readonly CheckCall _call = new(endpoints, timeout, credentials);

    /// <summary>What the command has found on its own machine.</summary>
    public IReadOnlyList<Finding> Local { get; init; } = [];

    public ClusterFolder? Folder { get; init; }

    /// <param name="json">Whether each finding is a line of JSON.</param>
    /// <param name="ignored">The checks whose findings are left out.</param>
    /// <param name="cancellation">Ends the command.</param>
    /// <returns><see cref="ExitCode.Ok"/> only if the cluster was checked, and nothing was found.</returns>
    public async Task<int> PrintAsync(bool json, IReadOnlyCollection<string> ignored, CancellationToken cancellation)
    {
        var all = await _call.FindAsync(cancellation).ConfigureAwait(false);
        if (all is null)
        {
            foreach (var failure in _call.Failures.Append("the cluster was not checked").Distinct())
            {
                error.WriteLine($"synod: {failure}");
            }
            if (json)
            {
                // A program that reads only the output would take an empty one for a good result.
                var problem = string.Join("; ", _call.Failures.Distinct());
                output.WriteLine(Json(new Finding("unchecked", "", problem, "Remove that cause, and check again.")));
            }
            return ExitCode.Failed;
        }
        // An unknown name changes no exit code, because scripts have such names, and a later release can know it.
        foreach (var name in ignored.Except([.. CheckNames.All, .. all.Select(static finding => finding.Check), ""]))
        {
            var hint = NearestNames.To(name, CheckNames.All) is [var near, ..] ? $"; did you mean {near}?" : "";
            error.WriteLine($"synod: --ignore: there is no check {name}{hint}");
        }
        var findings = all.Union(Local).Where(finding => !ignored.Contains(finding.Check))
            .Select(finding => finding with { Remedy = FolderHints.Reword(finding.Remedy, Folder) })
            .GroupBy(static finding => finding.Check).SelectMany(static same => same).ToList();
        var usage = new UsageCall(endpoints, timeout, credentials, new EndpointCheck(endpoints, timeout, credentials));
        findings = await LargestParts.NameAsync(findings, usage, error, cancellation).ConfigureAwait(false);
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
}
