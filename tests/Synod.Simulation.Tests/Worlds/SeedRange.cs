using System.Globalization;

namespace Synod.Simulation.Tests;

/// <summary>The seeds that a test runs, from the environment.</summary>
internal readonly record struct SeedRange(ulong First, int Count)
{
    /// <summary>Two seeds, or up to eight with <c>SYNOD_SEEDS</c>.</summary>
    public static TheoryData<ulong> OfSlowScenarios => UpToEight(countByDefault: 2);

    /// <summary>After so many bad worlds the test ends.</summary>
    public const int BadWorldsMax = 5;

    private const int WorkersMax = 2;

    public static SeedRange FromEnvironment(int countByDefault, int firstByDefault = 1) =>
        Number("SYNOD_SEED", 0) is > 0 and var one
            ? new SeedRange((ulong)one, 1)
            : new SeedRange((ulong)Number("SYNOD_FIRST", firstByDefault), (int)Number("SYNOD_SEEDS", countByDefault));

    public static TheoryData<ulong> UpToEight(int countByDefault) =>
        [.. Enumerable.Range(1, (int)Math.Min(Number("SYNOD_SEEDS", countByDefault), 8)).Select(static s => (ulong)s)];

    /// <summary>The seeds from 1 to a limit. The one that has found a bug before comes first.</summary>
    public static IEnumerable<int> WithFirst(int likely, int limit) =>
        Enumerable.Range(1, limit).OrderBy(seed => seed != likely);

    public static long Number(string variable, long otherwise) =>
        Environment.GetEnvironmentVariable(variable) is { Length: > 0 } text
            ? long.Parse(text, CultureInfo.InvariantCulture)
            : otherwise;

    public void ForEach(Action<ulong, ParallelLoopState> run)
    {
        var first = First;
        Parallel.For(0, Count, new ParallelOptions { MaxDegreeOfParallelism = WorkersMax }, (i, state) => run(
            first + (ulong)i, state));
    }
}
