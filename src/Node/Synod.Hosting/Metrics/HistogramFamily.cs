using System.Text;
using Synod.Contracts;

namespace Synod.Hosting.Metrics;

/// <summary>One histogram of a family.</summary>
/// <param name="Labels">The text between the braces, or an empty text.</param>
/// <param name="Durations">The recorded durations.</param>
internal sealed record HistogramSeries(string Labels, DurationHistogram Durations);

/// <summary>
/// A histogram of durations that is not an instrument of <c>System.Diagnostics.Metrics</c>, because that library has no
/// observable histograms.
/// </summary>
/// <param name="Name">The name on the page, with its unit.</param>
/// <param name="Description">One sentence.</param>
/// <param name="Series">The histograms, enumerated for each page. Those with equal labels are added up.</param>
internal sealed record HistogramFamily(string Name, string Description, IEnumerable<HistogramSeries> Series)
{
    /// <summary>Writes the family as Prometheus text.</summary>
    public void WriteTo(StringBuilder text)
    {
        PrometheusText.Header(text, Name, "histogram", Description);
        foreach (var parts in Series.GroupBy(static series => series.Labels, static series => series.Durations))
        {
            PrometheusText.Histogram(
                text, Name, parts.Key, parts.First().BoundsInSeconds, bucket => parts.Sum(part => part.CountIn(bucket)),
                parts.Sum(static part => part.Sum.TotalSeconds));
        }
    }
}
