using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Text;
using Synod.Hosting.Limits;
using Synod.Hosting.Product;

namespace Synod.Hosting.Metrics;

/// <summary>Figures of the process: processor time, memory, file descriptors, garbage collection, threads.</summary>
internal sealed class ProcessMetrics : IDisposable
{
    private readonly Meter _meter;

    /// <param name="scope">See <see cref="Http.HttpHost.MeterScope"/>.</param>
    public ProcessMetrics(object scope)
    {
        var pauses = GcPauses.Shared;
        _meter = new Meter(new MeterOptions("Synod.Process") { Scope = scope });
        _meter.CreateObservableGauge(
            "synod_build_info",
            static () => new Measurement<long>(1, new KeyValuePair<string, object?>("version", ProductVersion.Text)),
            description: "Always 1; the label has the version of Synod.");
        _meter.CreateObservableGauge(
            "dotnet_gc_pause_longest_seconds", () => pauses.Longest.TotalSeconds,
            description: "The longest pause of garbage collection.");
        _meter.CreateObservableCounter(
            "dotnet_gc_collections_total", Collections, description: "Collections of each generation.");
        _meter.CreateObservableCounter(
            "dotnet_gc_collections_at_limit_total", () => pauses.AtLimit,
            description: "Collections that began because the heap had reached its limit.");
    }

    /// <summary>Writes the figures that the operating system and the runtime keep.</summary>
    public static void WriteTo(StringBuilder text)
    {
        using var process = Process.GetCurrentProcess();
        PrometheusText.Single(
            text, "process_cpu_seconds_total", "counter", "CPU time used.", process.TotalProcessorTime.TotalSeconds);
        PrometheusText.Single(
            text, "process_resident_memory_bytes", "gauge", "Resident memory.", process.WorkingSet64);
        PrometheusText.Single(
            text, "process_start_time_seconds", "gauge", "Start, in seconds since 1970.",
            (process.StartTime.ToUniversalTime() - DateTime.UnixEpoch).TotalSeconds);
        if (FileDescriptors.Read() is { } files)
        {
            PrometheusText.Single(text, "process_open_fds", "gauge", "Open file descriptors.", files.Open);
            PrometheusText.Single(text, "process_max_fds", "gauge", "The limit on open file descriptors.", files.Limit);
        }
        PrometheusText.Single(
            text, "dotnet_gc_pause_seconds_total", "counter", "Time of all pauses of garbage collection.",
            GC.GetTotalPauseDuration().TotalSeconds);
        PrometheusText.Single(
            text, "dotnet_gc_heap_bytes", "gauge", "Managed heap after the last collection.",
            HeapBallast.Without(GC.GetGCMemoryInfo().HeapSizeBytes));
        PrometheusText.Single(
            text, "dotnet_thread_pool_queue_length", "gauge", "Work items that wait for a thread.",
            ThreadPool.PendingWorkItemCount);
        PrometheusText.Single(
            text, "dotnet_thread_pool_threads", "gauge", "Threads of the pool.", ThreadPool.ThreadCount);
    }

    /// <inheritdoc/>
    public void Dispose() => _meter.Dispose();

    private static IEnumerable<Measurement<long>> Collections() => Enumerable.Range(0, GC.MaxGeneration + 1).Select(
        generation => new Measurement<long>(
            GC.CollectionCount(generation), new KeyValuePair<string, object?>("generation", generation)));
}
