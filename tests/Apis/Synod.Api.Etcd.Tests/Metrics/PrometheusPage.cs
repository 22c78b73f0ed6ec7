using System.Globalization;
using System.Text.RegularExpressions;

namespace Synod.Api.Etcd.Tests;

/// <summary>A sample of a metrics page.</summary>
/// <param name="Name">The name, with the suffix that histograms add.</param>
/// <param name="Labels">The labels.</param>
/// <param name="Value">The value.</param>
public sealed record PrometheusSample(string Name, IReadOnlyDictionary<string, string> Labels, double Value);

/// <summary>
/// A strict parser for Prometheus' text format 0.0.4. It refuses everything that a scraper could misread: split
/// families, duplicate series, missing types or help texts, inconsistent histograms, and counters without the suffix
/// <c>_total</c>.
/// </summary>
public sealed partial class PrometheusPage
{
    /// <summary>Counters of etcd without the suffix <c>_total</c>.</summary>
    private static readonly string[] s_irregularCounters =
        ["etcd_server_health_success", "etcd_server_health_failures"];

    private readonly Dictionary<string, string> _types = [];
    private readonly HashSet<string> _helped = [];
    private readonly List<PrometheusSample> _samples = [];
    private readonly HashSet<string> _series = [];
    private string _family = "";

    public PrometheusPage(string text)
    {
        Assert.EndsWith("\n", text, StringComparison.Ordinal);
        foreach (var line in text[..^1].Split('\n'))
        {
            Take(line);
        }
        foreach (var (family, type) in _types)
        {
            var isNamedTotal = family.EndsWith("_total", StringComparison.Ordinal);
            Assert.True(
                type == "counter" ? isNamedTotal || s_irregularCounters.Contains(family)
                    : !isNamedTotal || family.StartsWith("etcd_", StringComparison.Ordinal),
                $"{family} is a {type}");
            if (type == "histogram")
            {
                CheckHistogram(family);
            }
        }
    }

    /// <summary>The types by family.</summary>
    public IReadOnlyDictionary<string, string> Types => _types;

    /// <summary>Finds the samples of a name that have all given labels.</summary>
    public IReadOnlyList<PrometheusSample> Find(string name, params (string Name, string Value)[] labels) =>
        [.. _samples.Where(sample => sample.Name == name
            && labels.All(label => sample.Labels.GetValueOrDefault(label.Name) == label.Value))];

    private void Take(string line)
    {
        if (Comment().Match(line) is { Success: true } comment)
        {
            var (kind, name, rest) = (comment.Groups[1].Value, comment.Groups[2].Value, comment.Groups[3].Value);
            if (kind == "HELP")
            {
                Assert.True(_helped.Add(name), "two HELP lines: " + line);
                Assert.NotEqual("", rest);
                _family = name;
                return;
            }
            Assert.True(_family == name && _types.TryAdd(name, rest), "TYPE does not follow its HELP: " + line);
            Assert.Contains(rest, new[] { "counter", "gauge", "histogram" });
            return;
        }
        if (line.StartsWith("# ", StringComparison.Ordinal))
        {
            return;
        }
        var match = Sample().Match(line);
        Assert.True(match.Success, "neither a comment nor a sample: " + line);
        var sample = match.Groups[1].Value;
        var isOfFamily = sample.Length > _family.Length && sample.StartsWith(_family, StringComparison.Ordinal);
        var suffix = isOfFamily ? sample[_family.Length..] : "";
        Assert.True(
            sample == _family || (_types[_family] == "histogram" && suffix is "_bucket" or "_sum" or "_count"),
            $"not in the current family {_family}: {line}");
        var labels = match.Groups[2].Captures.Zip(match.Groups[3].Captures)
            .ToDictionary(pair => pair.First.Value, pair => pair.Second.Value); // Throws if a label occurs twice.
        var series = sample + string.Join(',', labels.OrderBy(pair => pair.Key, StringComparer.Ordinal));
        Assert.True(_series.Add(series), "a duplicate series: " + line);
        _samples.Add(new PrometheusSample(sample, labels, Number(match.Groups[4].Value)));
    }

    private void CheckHistogram(string family)
    {
        foreach (var group in Find(family + "_bucket").GroupBy(Key))
        {
            var buckets = group.ToList();
            var bounds = buckets.Select(bucket => Number(bucket.Labels["le"])).ToList();
            Assert.Equal(bounds.Distinct().Order(), bounds);
            Assert.Equal(double.PositiveInfinity, bounds[^1]);
            Assert.Equal(buckets.Select(bucket => bucket.Value).Order(), buckets.Select(bucket => bucket.Value));
            var total = Assert.Single(Find(family + "_count"), count => Key(count) == group.Key);
            Assert.Equal(buckets[^1].Value, total.Value);
            Assert.Single(Find(family + "_sum"), sum => Key(sum) == group.Key);
        }

        static string Key(PrometheusSample sample) => string.Join(
            ',', sample.Labels.Where(label => label.Key != "le").OrderBy(label => label.Key, StringComparer.Ordinal));
    }

    private static double Number(string text) => text == "+Inf"
        ? double.PositiveInfinity
        : double.Parse(text, NumberStyles.Float, CultureInfo.InvariantCulture);

    [GeneratedRegex("^# (HELP|TYPE) ([a-zA-Z_:][a-zA-Z0-9_:]*) (.*)$")]
    private static partial Regex Comment();

    [GeneratedRegex("""^([a-zA-Z_:][a-zA-Z0-9_:]*)(?:\{(?:([a-zA-Z_][a-zA-Z0-9_]*)="((?:[^"\\]|\\["\\n])*)"(?:,(?!\})|(?=\})))+\})? (\+Inf|-?[0-9][0-9.E+-]*)$""")]
    private static partial Regex Sample();
}
