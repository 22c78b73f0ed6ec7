using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace Synod.Client.Hosting;

/// <summary>The meter and the activity source <c>Synod.Client</c>.</summary>
internal static class ClientMetrics
{
    private const string Name = "Synod.Client";

    private static readonly Meter s_meter = new(Name);

    private static readonly ActivitySource s_activities = new(Name);

    private static readonly Histogram<double> s_requests = s_meter.CreateHistogram<double>(
        "synod.client.request.duration", "s", "The duration of requests with all attempts, by outcome.");

    private static readonly UpDownCounter<long> s_held = s_meter.CreateUpDownCounter<long>(
        "synod.client.held", "{name}", "Locks, leaderships and memberships of this process, and candidates that wait.");

    /// <summary>Starts the trace of a request; null if no listener collects traces.</summary>
    public static Activity? StartRequest() => s_activities.StartActivity("synod request", ActivityKind.Client);

    /// <summary>Records a request.</summary>
    /// <param name="began">When it began, as a timestamp of <see cref="Stopwatch"/>.</param>
    /// <param name="outcome"><c>done</c>, <c>not_done</c> or <c>unknown</c>.</param>
    public static void RecordRequest(long began, string outcome)
    {
        if (Activity.Current is { } activity && activity.Source == s_activities)
        {
            activity.SetTag("outcome", outcome);
        }
        if (s_requests.Enabled)
        {
            s_requests.Record(
                Stopwatch.GetElapsedTime(began).TotalSeconds, new KeyValuePair<string, object?>("outcome", outcome));
        }
    }

    /// <summary>Counts a key of this process that began (1) or ended (-1).</summary>
    public static void CountHeld(int change) => s_held.Add(change);
}
