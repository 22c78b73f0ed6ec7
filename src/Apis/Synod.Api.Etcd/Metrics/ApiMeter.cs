using System.Diagnostics.Metrics;
using System.Globalization;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Services;
using Synod.Api.Etcd.Watching;

namespace Synod.Api.Etcd.Metrics;

/// <summary>Instruments of the API. The methods keep the counts, and the instruments read them.</summary>
internal sealed class ApiMeter : IDisposable
{
    private readonly Meter _meter;

    /// <param name="scope">See <see cref="Synod.Hosting.Http.HttpHost.MeterScope"/>.</param>
    /// <param name="methods">The methods of the API.</param>
    /// <param name="streams">The watch streams of the API.</param>
    /// <param name="health">The page <c>/health</c>.</param>
    /// <param name="identity">This member.</param>
    public ApiMeter(
        object scope, IReadOnlyList<GrpcMethod> methods, WatchStreams streams, HealthPage health, ApiIdentity identity)
    {
        _meter = new Meter(new MeterOptions("Synod.Api.Etcd") { Scope = scope });
        _meter.CreateObservableCounter(
            "synod.api.calls.total", () => Endings(methods), description: "Ended calls, by method and status.");
        _meter.CreateObservableGauge(
            "synod.api.calls.running", () => Running(methods), description: "Open calls, by method.");
        _meter.CreateObservableGauge(
            "synod.api.watch.streams", () => streams.Count, description: "Open watch streams.");
        _meter.CreateObservableGauge(
            "synod.api.watch.watchers", () => streams.Watchers, description: "Watchers on open streams.");
        _meter.CreateObservableGauge(
            "synod.api.watch.waiting.bytes", () => streams.WaitingBytes,
            description: "Bytes of events that wait for watch clients to read them.");
        _meter.CreateObservableGauge(
            "etcd_debugging_mvcc_watch_stream_total", () => streams.Count, description: "Open watch streams.");
        _meter.CreateObservableGauge(
            "etcd_debugging_mvcc_watcher_total", () => streams.Watchers, description: "Watchers on open streams.");
        _meter.CreateObservableCounter(
            "etcd_server_health_success", () => health.Successes,
            description: "Requests to /health that found this member healthy.");
        _meter.CreateObservableCounter(
            "etcd_server_health_failures", () => health.Failures,
            description: "Requests to /health that found this member unhealthy.");
        Info(
            "etcd_server_id", "server_id", "This member's id.",
            () => identity.Now.MemberId.ToString("x", CultureInfo.InvariantCulture));
        Info(
            "etcd_server_version", "server_version", "The version of etcd whose API is served.",
            () => ProtocolVersion.Server);
        Info(
            "etcd_cluster_version", "cluster_version", "The cluster's version in etcd's terms.",
            () => Version.Parse(ProtocolVersion.Cluster).ToString(fieldCount: 2));
    }

    /// <inheritdoc/>
    public void Dispose() => _meter.Dispose();

    /// <summary>Creates a metric that shows a text: the text is its label, and its value is always 1.</summary>
    private void Info(string name, string label, string description, Func<string> value) =>
        _meter.CreateObservableGauge(
        name, () => new Measurement<long>(1, Tag(label, value())), description: description);

    private static IEnumerable<Measurement<long>> Running(IReadOnlyList<GrpcMethod> methods) =>
        methods.Select(method => new Measurement<long>(method.Running, Tag("method", method.Path)));

    private static IEnumerable<Measurement<long>> Endings(IReadOnlyList<GrpcMethod> methods) =>
        from method in methods
        from code in Enum.GetValues<GrpcCode>()
        let count = method.Endings(code)
        where count > 0
        select new Measurement<long>(count, Tag("method", method.Path), Tag("code", code.StandardName()));

    private static KeyValuePair<string, object?> Tag(string name, string value) => new(name, value);
}
