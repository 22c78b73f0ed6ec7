using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Text;

namespace Synod.Hosting.Metrics;

/// <summary>
/// Listens to the meters of Synod in this process and keeps their values for <c>/metrics</c>. It is also the scope of
/// the meters of one <see cref="Http.HttpHost"/>.
/// </summary>
internal sealed class MetricsCollector : IDisposable
{
    private const string MeterPrefix = "Synod";

    /// <summary>The most series of one instrument; further tag combinations are omitted and counted.</summary>
    private const int SeriesPerInstrumentMax = 1_000;

    private readonly Lock _collecting = new();
    private readonly MeterListener _listener = new();
    private readonly ConcurrentDictionary<Instrument, MetricFamily> _families = new();

    public MetricsCollector()
    {
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Meter.Name.StartsWith(MeterPrefix, StringComparison.Ordinal) && IsOurs(instrument.Meter))
            {
                listener.EnableMeasurementEvents(
                    instrument, _families.GetOrAdd(instrument, i => new MetricFamily(i, SeriesPerInstrumentMax)));
            }
        };
        _listener.MeasurementsCompleted = (instrument, _) => _families.TryRemove(instrument, out var _);
        _listener.SetMeasurementEventCallback<long>(static (_, value, tags, family) => Record(family, value, tags));
        _listener.SetMeasurementEventCallback<int>(static (_, value, tags, family) => Record(family, value, tags));
        _listener.SetMeasurementEventCallback<double>(static (_, value, tags, family) => Record(family, value, tags));
        _listener.SetMeasurementEventCallback<float>(static (_, value, tags, family) => Record(family, value, tags));
        _listener.Start();
    }

    /// <summary>
    /// Returns false for a meter of another host in this process. Otherwise the page would show its series twice.
    /// </summary>
    private bool IsOurs(Meter meter) => meter.Scope is not MetricsCollector other || other == this;

    /// <summary>Reads all observable instruments and returns all families, ordered by name.</summary>
    public IReadOnlyList<MetricFamily> Collect()
    {
        // Two concurrent readers would each clear the values that the other has just read.
        lock (_collecting)
        {
            foreach (var family in _families.Values)
            {
                family.BeginObservation();
            }
            _listener.RecordObservableInstruments();
            return [.. _families.Values.OrderBy(family => family.Name, StringComparer.Ordinal)];
        }
    }

    /// <summary>Collects and writes all families. Another reader must not clear them in between.</summary>
    public void WriteTo(StringBuilder text)
    {
        lock (_collecting)
        {
            foreach (var family in Collect())
            {
                family.WriteTo(text);
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _listener.Dispose();

    /// <summary>The family is null if its meter was disposed during the collection.</summary>
    private static void Record(object? family, double value, ReadOnlySpan<KeyValuePair<string, object?>> tags) =>
        ((MetricFamily?)family)?.Record(value, tags);
}
