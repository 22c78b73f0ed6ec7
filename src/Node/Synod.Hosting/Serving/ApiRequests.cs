using System.Diagnostics.Metrics;
using Synod.Hosting.Metrics;

namespace Synod.Hosting.Serving;

/// <summary>The request metrics of all APIs of a host. It adds up their counts only when they are read.</summary>
internal sealed class ApiRequests
{
    private static readonly string[] s_resultNames = ["ok", "client_error", "server_error"];

    private volatile (string Api, IRequestCounts Counts)[] _all = [];
    private volatile LimitRefusals[] _refusals = [];

    public ApiRequests(Meter meter)
    {
        meter.CreateObservableCounter(
            "synod.api.requests.total",
            () => Enum.GetValues<RequestResult>().SelectMany(result => Sum(
                counts => counts.CountOf(result), KeyValuePair.Create("result", (object?)s_resultNames[(int)result]))),
            description: "Ended requests, by API and result.");
        meter.CreateObservableCounter(
            "synod.api.received.bytes.total", () => Sum(static counts => counts.ReceivedBytes),
            description: "Bytes of requests, by API.");
        meter.CreateObservableCounter(
            "synod.api.sent.bytes.total", () => Sum(static counts => counts.SentBytes),
            description: "Bytes of answers and events, by API.");
        meter.CreateObservableCounter(
            "synod.api.refusals.total",
            () => _refusals.GroupBy(static each => each.Api).Select(static api => new Measurement<long>(
                api.Sum(static each => each.Count), KeyValuePair.Create("api", (object?)api.Key))),
            description: "Requests that were refused at a limit, by API.");
    }

    public HistogramFamily Durations => new(
        "synod_api_request_duration_seconds", "The time from the arrival of a request to its answer, by API.",
        _all.Where(static each => each.Counts.Durations is not null)
            .Select(static each => new HistogramSeries($"api=\"{each.Api}\"", each.Counts.Durations!)));

    public void Add(string api, IRequestCounts counts) => _all = [.. _all, (api, counts)];

    public LimitRefusals Add(LimitRefusals refusals)
    {
        _refusals = [.. _refusals, refusals];
        return refusals;
    }

    private IEnumerable<Measurement<long>> Sum(
        Func<IRequestCounts, long> value, params KeyValuePair<string, object?>[] tags) =>
        _all.GroupBy(static each => each.Api, static each => each.Counts)
            .Select(api => new Measurement<long>(api.Sum(value), tags.Prepend(new("api", api.Key))));
}
