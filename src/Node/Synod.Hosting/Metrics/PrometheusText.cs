using System.Globalization;
using System.Text;

namespace Synod.Hosting.Metrics;

/// <summary>The text format of Prometheus, version 0.0.4.</summary>
internal static class PrometheusText
{
    /// <summary>The content type.</summary>
    public const string ContentType = "text/plain; version=0.0.4; charset=utf-8";

    /// <summary>Writes one sample.</summary>
    /// <param name="text">The page.</param>
    /// <param name="name">The name of the metric.</param>
    /// <param name="labels">The text between the braces, or an empty text.</param>
    /// <param name="value">The value.</param>
    public static void Sample(StringBuilder text, string name, string labels, double value)
    {
        ArgumentNullException.ThrowIfNull(text);
        ArgumentNullException.ThrowIfNull(labels);
        text.Append(name);
        if (labels.Length > 0)
        {
            text.Append('{').Append(labels).Append('}');
        }
        var number = double.IsPositiveInfinity(value) ? "+Inf" : value.ToString("R", CultureInfo.InvariantCulture);
        text.Append(' ').Append(number).Append('\n');
    }

    /// <summary>Writes the lines before the samples of a metric.</summary>
    /// <param name="text">The page.</param>
    /// <param name="name">The name of the metric.</param>
    /// <param name="type">Its type: counter, gauge or histogram.</param>
    /// <param name="help">One sentence.</param>
    public static void Header(StringBuilder text, string name, string type, string help)
    {
        ArgumentNullException.ThrowIfNull(text);
        text.Append("# HELP ").Append(name).Append(' ').Append(help).Append('\n');
        text.Append("# TYPE ").Append(name).Append(' ').Append(type).Append('\n');
    }

    /// <summary>Writes a metric that has one value.</summary>
    /// <param name="text">The page.</param>
    /// <param name="name">The name of the metric.</param>
    /// <param name="type">Its type: counter or gauge.</param>
    /// <param name="help">One sentence.</param>
    /// <param name="value">The value.</param>
    public static void Single(StringBuilder text, string name, string type, string help, double value)
    {
        Header(text, name, type, help);
        Sample(text, name, "", value);
    }

    /// <summary>Writes the samples of one histogram. Its last bucket has no bound.</summary>
    internal static void Histogram(
        StringBuilder text, string name, string labels, IReadOnlyList<double> bounds, Func<int, long> countIn,
        double sum)
    {
        var before = labels.Length == 0 ? "" : labels + ",";
        var cumulative = 0L;
        for (var bucket = 0; bucket <= bounds.Count; bucket++)
        {
            cumulative += countIn(bucket);
            var bound = bucket == bounds.Count ? "+Inf" : bounds[bucket].ToString(CultureInfo.InvariantCulture);
            Sample(text, name + "_bucket", $"{before}le=\"{bound}\"", cumulative);
        }
        Sample(text, name + "_sum", labels, sum);
        Sample(text, name + "_count", labels, cumulative);
    }

    /// <summary>Escapes the value of a label.</summary>
    internal static string Escape(string value) => value
        .Replace("\\", "\\\\", StringComparison.Ordinal)
        .Replace("\"", "\\\"", StringComparison.Ordinal)
        .Replace("\n", "\\n", StringComparison.Ordinal);
}
