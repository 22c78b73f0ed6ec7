namespace Synod.KeyValue.Compaction;

/// <summary>
/// How much history automatic compaction keeps. At most one of the two limits applies. Without a limit everything is
/// kept, also at the quota.
/// </summary>
internal sealed record CompactionOptions
{
    /// <summary>
    /// The number of revisions to keep; 0 for no limit. The default limits the memory under any load. A watcher that
    /// was disconnected for ten seconds, at fifty thousand writes per second, can still continue.
    /// </summary>
    public long Revisions { get; init; } = 500_000;

    /// <summary>The time for which revisions are kept; zero for no limit.</summary>
    public TimeSpan Period { get; init; }

    /// <summary>
    /// Whether the limits end once an API server of Kubernetes compacts the store. It keeps five to ten minutes, and
    /// promises them to its paged lists and watches.
    /// </summary>
    public bool YieldsToKubernetes { get; init; }

    /// <summary>No automatic compaction.</summary>
    public static CompactionOptions Off { get; } = new() { Revisions = 0 };

    internal bool KeepsEverything => Revisions <= 0 && Period <= TimeSpan.Zero;
}
