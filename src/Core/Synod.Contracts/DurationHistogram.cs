namespace Synod.Contracts;

/// <summary>
/// Counts durations in buckets, for metrics. Any thread may record and read. Recording takes no lock and allocates
/// nothing. A reader can see a duration in its bucket before <see cref="Sum"/> includes it.
/// </summary>
internal sealed class DurationHistogram
{
    private readonly double[] _bounds;
    private readonly long[] _counts;
    private long _ticks;

    /// <summary>An empty histogram.</summary>
    /// <param name="boundsInSeconds">
    /// Inclusive upper bounds of the buckets, in rising order. One more bucket counts all longer durations.
    /// </param>
    public DurationHistogram(IReadOnlyList<double> boundsInSeconds)
    {
        _bounds = [.. boundsInSeconds];
        _counts = new long[_bounds.Length + 1];
    }

    /// <summary>Upper bounds of all buckets except the last.</summary>
    public IReadOnlyList<double> BoundsInSeconds => _bounds;

    /// <summary>The sum of all durations.</summary>
    public TimeSpan Sum => new(Interlocked.Read(ref _ticks));

    /// <summary>Bounds for the constructor, each twice the previous one.</summary>
    /// <param name="firstInSeconds">The first bound.</param>
    /// <param name="count">The number of bounds.</param>
    public static double[] DoublingBounds(double firstInSeconds, int count) =>
        [.. Enumerable.Range(0, count).Select(i => firstInSeconds * (1L << i))];

    /// <summary>Counts a duration.</summary>
    public void Record(TimeSpan duration) => Record(duration, 1);

    /// <summary>Counts a duration several times.</summary>
    public void Record(TimeSpan duration, int count)
    {
        var at = Array.BinarySearch(_bounds, duration.TotalSeconds);
        Interlocked.Add(ref _counts[at >= 0 ? at : ~at], count);
        Interlocked.Add(ref _ticks, duration.Ticks * count);
    }

    /// <summary>The number of durations in one bucket, without those of lower buckets.</summary>
    /// <param name="bucket">From 0 to the number of bounds.</param>
    public long CountIn(int bucket) => Interlocked.Read(ref _counts[bucket]);

    /// <summary>The number of recorded durations.</summary>
    public long Count
    {
        get
        {
            var count = 0L;
            for (var bucket = 0; bucket < _counts.Length; bucket++)
            {
                count += CountIn(bucket);
            }
            return count;
        }
    }
}
