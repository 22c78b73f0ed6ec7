using System.Text.RegularExpressions;

namespace Synod.Repository.Tests.Reference;

/// <summary>
/// The metrics with their help texts. They are read from the source, because no single node has all: they depend on its
/// stores, peers and TLS, and on whether it is embedded.
/// </summary>
internal static partial class MetricTables
{
    /// <summary>A metric belongs to the first section whose pattern matches its name.</summary>
    private static readonly (string Heading, string Pattern)[] Sections =
    [
        ("Health", "^synod_(node|alarms|apply|backup|clock|groups|store_weakened)"),
        ("Disk", "^synod_(disk|journal|snapshot|damaged)"),
        ("Peers", "^synod_(peer|dropped|malformed|strange)"),
        ("Clients", "^synod_(api|user|tls|auth|long|zeromq)"),
        ("Keys", "^synod_(store|leases)"),
        ("Redis", "^synod_register"),
        ("S3", "^synod_blobs"),
        ("ZooKeeper", "^synod_zookeeper"),
        ("Applications", "^synod_(client|table)"),
        ("Process", "^(process|dotnet|synod_memory|synod_build)"),
        ("Consensus", "^synod"),
        ("Names of etcd", "^(etcd|grpc)"),
    ];

    public static string All()
    {
        // The answer to INFO of a Redis client has fields with similar names.
        var metrics = Repository.Files("src", ".cs").Where(file => Path.GetFileName(file) != "ServerInfo.cs")
            .SelectMany(MetricsIn).Distinct()
            .ToLookup(
                metric => Sections.First(section => Regex.IsMatch(metric.Name, section.Pattern)),
                metric => new[] { $"`{metric.Name}`", Markdown.Text(metric.Help) });
        return "\n\n" + string.Concat(
            from section in Sections
            select $"## {section.Heading}{Markdown.Table(["metric", "meaning"], metrics[section])}");
    }

    private static IEnumerable<(string Name, string Help)> MetricsIn(string file)
    {
        var source = Repository.Read(file);
        if (SharedPrefix().Match(source) is { Success: true } prefix)
        {
            source = GaugeName().Replace(source, "$0" + prefix.Groups[1].Value);
        }
        foreach (Match metric in Definition().Matches(source))
        {
            var help = Sentence().Match(source, metric.Index);
            Assert.True(help.Success, $"{file}: no help text follows {metric}.");
            yield return (ExportedName(metric), string.Concat(help.Groups["text"].Captures).TrimEnd('.') + ".");
        }
    }

    /// <summary>Adds the endings that <c>MetricFamily</c> adds for Prometheus.</summary>
    private static string ExportedName(Match metric)
    {
        var name = metric.Groups["name"].Value.Replace('.', '_') + metric.Groups["unit"].Value switch
        {
            "By" => "_bytes",
            "s" => "_seconds",
            _ => "",
        };
        var lacksTotal = metric.Groups["counter"].Success && !name.EndsWith("_total", StringComparison.Ordinal);
        return lacksTotal && !name.StartsWith("etcd_", StringComparison.Ordinal) ? name + "_total" : name;
    }

    [GeneratedRegex("""
        (?<counter> (?<!UpDown) Counter (<\w+>)? \( \s* )?
        "(?<name> (synod|etcd|process|dotnet|grpc_server) [._] [a-z0-9._]+ )"
        ( ,\s* "(?<unit> By|s )" )?
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Definition();

    [GeneratedRegex("""(?<=[\s(])"(?<text>[A-Z0-9][^"\n]*[ .][^"\n]*)"(\s*\+\s*"(?<text>[^"\n]*)")*""")]
    private static partial Regex Sentence();

    [GeneratedRegex("""\$"(synod\.[a-z.]+)\{name\}""")]
    private static partial Regex SharedPrefix();

    [GeneratedRegex("\\bGauge\\(\\s*\"")]
    private static partial Regex GaugeName();
}
