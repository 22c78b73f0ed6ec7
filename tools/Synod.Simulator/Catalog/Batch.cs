using System.Collections.Concurrent;

namespace Synod.Simulator.Catalog;

/// <summary>Consecutive seeds of one kind of world, which have run on all processors.</summary>
internal sealed class Batch
{
    private readonly bool _mustReachAll;

    private Batch(Tally tally, bool mustReachAll)
    {
        Tally = tally;
        _mustReachAll = mustReachAll;
    }

    public Tally Tally { get; }

    /// <summary>The failed seeds, and the missed situations.</summary>
    public IReadOnlyList<string> Complaints =>
    [
        .. Tally.Failures.OrderBy(static failure => failure.Seed).Select(static failure => failure.ToString()),
        .. _mustReachAll ? Tally.Missed.Select(Tally.DescribeMiss) : [],
    ];

    /// <param name="kind">The kind of world.</param>
    /// <param name="seeds">The seeds.</param>
    /// <param name="length">See <see cref="SeedRun.Length"/>.</param>
    /// <param name="tracePath">The file for the trace. It needs a single seed.</param>
    public static Batch Run(WorldKind kind, SeedRange seeds, int length = 1, string? tracePath = null)
    {
        if (tracePath is not null && seeds.Count != 1)
        {
            throw new ArgumentException($"A trace needs one seed, and not {seeds.Count}.", nameof(tracePath));
        }
        using var trace = tracePath is null ? null : new StreamWriter(tracePath);
        var tally = new Tally(kind, length);
        var oneByOne = Partitioner.Create(seeds.All, EnumerablePartitionerOptions.NoBuffering);
        Parallel.ForEach(oneByOne, new ParallelOptions { MaxDegreeOfParallelism = Environment.ProcessorCount }, seed =>
        {
            var result = kind.Run(new SeedRun(seed) { Length = length, Trace = trace });
            lock (tally)
            {
                tally.Add(seed, result);
            }
        });
        return new Batch(tally, mustReachAll: length == 1 && (seeds == kind.Batch || tally.IsLarge));
    }
}
