using System.Globalization;
using Synod.Simulator.Catalog;

namespace Synod.Simulation.Tests;

/// <summary>
/// The seeds that a test runs. <c>SYNOD_SEEDS=5000</c> runs more, and <c>SYNOD_FIRST=201</c> others.
/// <c>SYNOD_SEED=17</c> runs one, and with it <c>SYNOD_TRACE=file</c> writes down everything that happens.
/// <c>SYNOD_LENGTH=10</c> lets faults last ten times as long.
/// </summary>
internal static class TestSeeds
{
    /// <summary>Two seeds, or up to eight with <c>SYNOD_SEEDS</c>.</summary>
    public static TheoryData<ulong> OfSlowScenarios => UpToEight(countByDefault: 2);

    public static TheoryData<ulong> UpToEight(int countByDefault) =>
        [.. new SeedRange(1, (int)Math.Min(Number("SYNOD_SEEDS", countByDefault), 8)).All];

    public static SeedRange FromEnvironment(SeedRange byDefault) => Number("SYNOD_SEED", 0) is > 0 and var one
        ? new SeedRange((ulong)one, 1)
        : new SeedRange(
            (ulong)Number("SYNOD_FIRST", (long)byDefault.First), (int)Number("SYNOD_SEEDS", byDefault.Count));

    /// <summary>The seeds from 1 to a limit. The one that has found a bug before comes first.</summary>
    public static IEnumerable<int> WithFirst(int likely, int limit) =>
        Enumerable.Range(1, limit).OrderBy(seed => seed != likely);

    public static long Number(string variable, long otherwise) =>
        Environment.GetEnvironmentVariable(variable) is { Length: > 0 } text
            ? long.Parse(text, CultureInfo.InvariantCulture)
            : otherwise;

    /// <summary>Fails if a seed of the batch shows a violation, or if the batch misses a situation.</summary>
    public static void RunBatch(WorldKind kind, ITestOutputHelper output, SeedRange? part = null)
    {
        var seeds = FromEnvironment(part ?? kind.Batch);
        var trace = seeds.Count == 1 ? Environment.GetEnvironmentVariable("SYNOD_TRACE") : null;
        var batch = Batch.Run(kind, seeds, (int)Number("SYNOD_LENGTH", 1), trace);
        foreach (var situation in batch.Tally.Situations)
        {
            output.WriteLine($"{situation.Count,10}  {situation.Name}");
        }
        Assert.True(batch.Complaints.Count == 0, string.Join(Environment.NewLine, batch.Complaints));
    }
}
