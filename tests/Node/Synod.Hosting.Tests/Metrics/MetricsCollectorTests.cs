using System.Diagnostics.Metrics;
using System.Text;
using Synod.Contracts;
using Synod.Hosting.Metrics;

namespace Synod.Hosting.Tests.Metrics;

public sealed class MetricsCollectorTests
{
    [Fact]
    public void Every_kind_of_instrument_is_written_as_prometheus_wants()
    {
        using var collector = new MetricsCollector();
        using var meter = new Meter("Synod.MetricsTests");
        using var foreign = new Meter("Foreign");
        var counter = meter.CreateCounter<long>("test.count.total", description: "Counts.");
        counter.Add(2, new KeyValuePair<string, object?>("peer", "n\"1"));
        counter.Add(3, new KeyValuePair<string, object?>("peer", "n\"1"));
        var histogram = meter.CreateHistogram<double>("test.sync.seconds");
        histogram.Record(0.0002);
        histogram.Record(0.003);
        histogram.Record(100);
        meter.CreateUpDownCounter<int>("test.queue").Add(5);
        meter.CreateGauge<double>("test.level").Record(0.5);
        meter.CreateObservableGauge("test.observed", () => 7L);
        foreign.CreateCounter<long>("foreign.count").Add(1);
        var text = Text(collector);
        Assert.Contains(
            "# HELP test_count_total Counts.\n# TYPE test_count_total counter\ntest_count_total{peer=\"n\\\"1\"} 5\n",
            text, StringComparison.Ordinal);
        Assert.Contains("test_sync_seconds_bucket{le=\"0.0001\"} 0\n", text, StringComparison.Ordinal);
        Assert.Contains("test_sync_seconds_bucket{le=\"0.00025\"} 1\n", text, StringComparison.Ordinal);
        Assert.Contains(
            "test_sync_seconds_bucket{le=\"10\"} 2\ntest_sync_seconds_bucket{le=\"+Inf\"} 3\n",
            text, StringComparison.Ordinal);
        Assert.Contains("test_sync_seconds_sum 100.0032\ntest_sync_seconds_count 3\n", text, StringComparison.Ordinal);
        Assert.Contains("# TYPE test_queue gauge\ntest_queue 5\n", text, StringComparison.Ordinal);
        Assert.Contains("test_level 0.5\n", text, StringComparison.Ordinal);
        Assert.Contains("# TYPE test_observed gauge\ntest_observed 7\n", text, StringComparison.Ordinal);
        Assert.DoesNotContain("foreign", text, StringComparison.Ordinal);
        Assert.Equal(text, Text(collector));
    }

    [Fact]
    public void A_meter_that_ends_during_a_collection_does_not_fail_the_page()
    {
        using var collector = new MetricsCollector();
        using var meter = new Meter(new MeterOptions("Synod.MetricsTests.Ending") { Scope = collector });
        foreach (var name in new[] { "test.ending.one", "test.ending.two", "test.ending.three" })
        {
            meter.CreateObservableGauge(name, () =>
            {
                meter.Dispose();
                return 1L;
            });
        }
        Assert.DoesNotContain("test_ending", Text(collector), StringComparison.Ordinal);
    }

    [Fact]
    public void Too_many_series_are_left_out_and_counted()
    {
        using var collector = new MetricsCollector();
        using var meter = new Meter("Synod.MetricsTests.Many");
        var counter = meter.CreateCounter<long>("test.many");
        for (var i = 0; i < 1_005; i++)
        {
            counter.Add(1, new KeyValuePair<string, object?>("i", i));
        }
        var text = Text(collector);
        Assert.Equal(
            1_000, text.Split('\n').Count(line => line.StartsWith("test_many_total{", StringComparison.Ordinal)));
        Assert.Contains("# 5 measurements of further series left out", text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_duration_is_in_the_first_bucket_whose_bound_it_does_not_pass()
    {
        var histogram = new DurationHistogram(DurationHistogram.DoublingBounds(0.001, 3));
        foreach (var milliseconds in new double[] { 0, 1, 1.1, 4, 5, 60_000 })
        {
            histogram.Record(TimeSpan.FromMilliseconds(milliseconds));
        }
        Assert.Equal([0.001, 0.002, 0.004], histogram.BoundsInSeconds);
        Assert.Equal([2, 1, 1, 2], Enumerable.Range(0, 4).Select(histogram.CountIn));
        Assert.Equal((6, 60_011.1), (histogram.Count, histogram.Sum.TotalMilliseconds));
    }

    private static string Text(MetricsCollector collector)
    {
        var text = new StringBuilder();
        foreach (var family in collector.Collect().Where(
            family => family.Name.StartsWith("test_", StringComparison.Ordinal)
                || family.Name.StartsWith("foreign", StringComparison.Ordinal)))
        {
            family.WriteTo(text);
        }
        return text.ToString();
    }
}
