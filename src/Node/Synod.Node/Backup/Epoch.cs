namespace Synod.Node.Backup;

/// <summary>
/// The number from which revisions, zxids, slots and rounds continue after a restore or a recovery. It counts
/// microseconds, and a cluster uses its numbers more slowly. So it exceeds all earlier ones, which no backup can know.
/// See docs/decisions/0088.
/// </summary>
/// <param name="Floor">The number.</param>
internal readonly record struct Epoch(long Floor)
{
    /// <summary>The year 2167. Higher numbers would soon not fit into the doubles of JavaScript and Lua.</summary>
    public const long FloorMax = 1L << 52;

    /// <summary>More than the writes that a cluster can have lost. It serves where the clock is of no use.</summary>
    public const long SkippedWithoutClock = 1_000_000_000;

    private static readonly DateTimeOffset Origin = new(2025, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public static Epoch At(DateTimeOffset now) =>
        new(Math.Clamp((now - Origin).Ticks / TimeSpan.TicksPerMicrosecond, 0, FloorMax));

    /// <summary>
    /// How many numbers a store skips after its last one. It skips no further than the floor, because a later epoch
    /// would otherwise lie below its numbers.
    /// </summary>
    public long SkipAfter(long last) => Floor >= last ? Floor - last : SkippedWithoutClock;
}
