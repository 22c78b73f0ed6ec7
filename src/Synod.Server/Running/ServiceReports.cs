namespace Synod.Server.Running;

/// <summary>Reports the state of a node to the service manager until the node stops.</summary>
/// <param name="manager">The service manager.</param>
/// <param name="isReady">Whether the node is ready.</param>
/// <param name="timeSinceProgress">The time since the core of the node last worked.</param>
/// <param name="time">The clock.</param>
internal sealed class ServiceReports(
    ServiceManager manager, Func<bool> isReady, Func<TimeSpan> timeSinceProgress, TimeProvider time)
{
    /// <summary>
    /// After this time a node is reported as ready in any state. At its first start a member waits for the
    /// others. Without this limit, a script that starts the members one after the other would wait for the first one
    /// forever.
    /// </summary>
    private static readonly TimeSpan WaitForLeader = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan StatusInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>Returns what a node that is not ready lacks; null if it only waits for a leader.</summary>
    public Func<string?> Detail { get; init; } = static () => null;

    private string Status => isReady() ? "serving" : Detail() ?? "waiting for other members";

    /// <summary>Reports the node as ready, then each change of its status, and as alive while its core works.</summary>
    public async Task RunAsync(CancellationToken ends)
    {
        if (!manager.IsListening)
        {
            return;
        }
        try
        {
            var began = time.GetTimestamp();
            while (!isReady() && time.GetElapsedTime(began) < WaitForLeader)
            {
                await Task.Delay(CheckInterval, time, ends).ConfigureAwait(false);
            }
            var status = Status;
            manager.ReportReady(status);
            await Task.WhenAll(FollowStatusAsync(status, ends), FeedWatchdogAsync(ends)).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (ends.IsCancellationRequested)
        {
            // The node stops, and NodeProcess reports that.
        }
    }

    private async Task FollowStatusAsync(string reported, CancellationToken ends)
    {
        while (true)
        {
            await Task.Delay(StatusInterval, time, ends).ConfigureAwait(false);
            if (Status is var status && status != reported)
            {
                manager.ReportStatus(reported = status);
            }
        }
    }

    private async Task FeedWatchdogAsync(CancellationToken ends)
    {
        while (manager.WatchdogInterval is { } interval)
        {
            if (timeSinceProgress() < interval)
            {
                manager.ReportAlive();
            }
            await Task.Delay(interval, time, ends).ConfigureAwait(false);
        }
    }
}
