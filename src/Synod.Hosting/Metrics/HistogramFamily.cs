using System.Globalization;
using System.Text;
using Synod.Contracts;

namespace Synod.Hosting.Metrics;

/// <summary>One histogram of a family.</summary>
/// <param name="Labels">The text between the braces, or an empty text.</param>
/// <param name="Durations">The recorded durations.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HistogramSeries(string Labels, DurationHistogram Durations);

/// <summary>
/// A histogram of durations that is not an instrument of <c>System.Diagnostics.Metrics</c>, because that library has no
/// observable histograms.
/// </summary>
/// <param name="Name">The name on the page, with its unit.</param>
/// <param name="Description">One sentence.</param>
/// <param name="Series">The histograms, enumerated for each page. Those with equal labels are added up.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HistogramFamily(string Name, string Description, IEnumerable<HistogramSeries> Series)
{
    /// <summary>Writes the family as Prometheus text.</summary>
    public void WriteTo(StringBuilder text)
    {
        PrometheusText.Header(text, Name, "histogram", Description);
        foreach (var parts in Series.GroupBy(static series => series.Labels, static series => series.Durations))
        {
            var labels = parts.Key;
            var before = labels.Length == 0 ? "" : labels + ",";
            var bounds = parts.First().BoundsInSeconds;
            var cumulative = 0L;
            for (var bucket = 0; bucket <= bounds.Count; bucket++)
            {
                cumulative += parts.Sum(part => part.CountIn(bucket));
                var bound = bucket == bounds.Count ? "+Inf" : bounds[bucket].ToString(CultureInfo.InvariantCulture);
                PrometheusText.Sample(text, Name + "_bucket", $"{before}le=\"{bound}\"", cumulative);
            }
            PrometheusText.Sample(text, Name + "_sum", labels, parts.Sum(static part => part.Sum.TotalSeconds));
            PrometheusText.Sample(text, Name + "_count", labels, cumulative);
        }
    }
}
