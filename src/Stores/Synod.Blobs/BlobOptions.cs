using Synod.Blobs.Placement;

namespace Synod.Blobs;

/// <summary>Limits and times of the object store. None of these times affects safety.</summary>
internal sealed record BlobOptions
{
    /// <summary>
    /// The pause between two passes of repair and collection. Deleted content stays at least this long, so that running
    /// downloads can end.
    /// </summary>
    public TimeSpan CollectInterval { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>How long a node tries to transfer one chunk.</summary>
    public TimeSpan TransferTimeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>A request without an answer is sent again after this time.</summary>
    public TimeSpan ResendAfter { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The pause before a node tries another peer, or checks the members again.</summary>
    public TimeSpan RetryAfter { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// How many chunks a pass reads to find damage, at most once in each <see cref="CollectInterval"/>. The next such
    /// pass continues behind them.
    /// </summary>
    public int ScrubChunksPerPass { get; init; } = 1024;

    internal PlacementOptions Placement { get; init; } = new();
}
