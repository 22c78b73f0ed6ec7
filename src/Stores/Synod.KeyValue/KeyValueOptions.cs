using Synod.Engine;
using Synod.KeyValue.Compaction;
using Synod.KeyValue.Values;
using Synod.KeyValue.Watches;

namespace Synod.KeyValue;

/// <summary>The identity and limits of a node of the key-value store.</summary>
internal sealed record KeyValueOptions : NodeOptions
{
    /// <summary>The limits of watches.</summary>
    public WatchLimits Watches { get; init; } = new();

    /// <summary>How much history is kept.</summary>
    public CompactionOptions Compaction { get; init; } = new();

    /// <inheritdoc cref="Reads.SliceSizes"/>
    internal Reads.SliceSizes Slices { get; init; } = new();

    /// <summary>
    /// The quota: the most bytes that the store can use, including history. Near the quota history is compacted,
    /// unless <see cref="Compaction"/> is off. At the quota writes that take space are refused.
    /// <see cref="long.MaxValue"/> means no quota.
    /// </summary>
    public long StoreBytesMax { get; init; } = long.MaxValue;

    /// <summary>Returns a quota that can change. If set, it replaces <see cref="StoreBytesMax"/>.</summary>
    public Func<long>? StoreBytesGranted { get; init; }

    /// <summary>
    /// A second quota, which also counts the values in files. <see cref="StoreBytesMax"/> counts only memory.
    /// </summary>
    public long TotalBytesMax { get; init; } = long.MaxValue;

    /// <summary>When values move to files. They do so only if the node has got a disk for them.</summary>
    public ValueOptions Values { get; init; } = new();

    /// <summary>
    /// The most bytes of keys and values in one outcome. A command with a larger outcome is executed, but its client
    /// gets an error, because the answer is too large.
    /// </summary>
    public long OutcomeBytesMax { get; init; } = long.MaxValue;

    /// <summary>Whether this node refuses the writes that would delay other clients for more than 100 ms.</summary>
    public bool RefusesLongWrites { get; init; }

    /// <summary>Whether this node serves no anonymous client, even while authentication is not on yet.</summary>
    internal bool RequiresUsers { get; init; }
}
