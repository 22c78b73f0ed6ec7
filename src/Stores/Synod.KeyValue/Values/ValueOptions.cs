namespace Synod.KeyValue.Values;

/// <summary>When values move from memory to files. Members can differ in all of it.</summary>
internal sealed record ValueOptions
{
    /// <summary>Shorter values always stay in memory.</summary>
    public int ValueBytesMin { get; init; } = 512;

    /// <summary>
    /// Above this many bytes of longer values in memory, the oldest ones move to a file of half this size. At twice as
    /// many, commands wait for the disk. A quarter of it is the cache for values that were read from files.
    /// </summary>
    public int MemoryBytes { get; init; } = 16 << 20;

    /// <summary>
    /// The most bytes of such values in memory while no file can be written. Above it the node stops, because it would
    /// run out of memory.
    /// </summary>
    public long UnwrittenBytesMax { get; init; } = long.MaxValue;

    /// <summary>
    /// A snapshot is due when this many bytes have moved to files, or three times the memory of the store if that is
    /// more. This limits the journal, and the time of a start.
    /// </summary>
    public long SnapshotBytesMin { get; init; } = 128 << 20;

    /// <inheritdoc cref="Storage.Values.ValueFiles.AcceptsLoss"/>
    internal bool AcceptsLoss { get; init; }

    internal int FileBytes => Math.Max(MemoryBytes / 2, 1);

    internal int CacheBytes => MemoryBytes / 4;
}
