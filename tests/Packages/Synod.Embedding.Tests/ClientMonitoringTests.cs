using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Grpc.Core;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Synod.Client.Hosting;

namespace Synod.Embedding.Tests;

/// <summary>The health check, the meter and the traces of a client.</summary>
public sealed class ClientMonitoringTests : FaultyClientTests
{
    [Theory]
    [InlineData(StatusCode.PermissionDenied, "etcdserver: permission denied", HealthStatus.Healthy)]
    [InlineData(StatusCode.InvalidArgument, "etcdserver: authentication failed", HealthStatus.Unhealthy)]
    public async Task A_user_needs_no_permission_to_be_healthy(StatusCode status, string text, HealthStatus expected)
    {
        var check = new SynodHealthCheck(Connect(call => call.FailAsync(status, text)));
        var context = new HealthCheckContext { Registration = new HealthCheckRegistration("synod", check, null, null) };
        Assert.Equal(expected, (await check.CheckHealthAsync(context)).Status);
    }

    [Fact]
    public async Task A_request_is_traced_and_measured_with_its_outcome()
    {
        using var caller = new Activity("caller").Start();
        var (traced, measured) = (new ConcurrentQueue<object?>(), new ConcurrentQueue<object?>());
        using var traces = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == "Synod.Client",
            Sample = (ref options) => options.Parent.TraceId == caller.TraceId
                ? ActivitySamplingResult.AllData
                : ActivitySamplingResult.None,
            ActivityStopped = activity => traced.Enqueue(activity.GetTagItem("outcome")),
        };
        ActivitySource.AddActivityListener(traces);
        using var meters = new MeterListener();
        meters.InstrumentPublished = static (instrument, listener) =>
        {
            if (instrument is { Meter.Name: "Synod.Client", Name: "synod.client.request.duration" })
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        meters.SetMeasurementEventCallback<double>((_, _, tags, _) =>
        {
            if (Activity.Current?.TraceId == caller.TraceId)
            {
                measured.Enqueue(tags[0].Value);
            }
        });
        meters.Start();
        await Connect(call => call.PassAsync()).Keys.PutAsync("key", "1");
        await Failing.RefusedAsync(
            Connect(call => call.FailAsync(StatusCode.InvalidArgument, "refused")).Keys.PutAsync("key", "2"));
        await Failing.UnknownAsync(
            Connect(call => call.FailAsync(StatusCode.Internal, "failed")).Keys.PutAsync("key", "3"));
        Assert.Equal<object?>(["done", "not_done", "unknown"], traced);
        Assert.Equal<object?>(["done", "not_done", "unknown"], measured);
    }
}
