using Synod.Simulator.Catalog;
using Synod.Simulator.Soak;
using static Synod.Simulator.Tests.SampleKinds;

namespace Synod.Simulator.Tests;

public sealed class SoakTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("synod-test-");

    private string SummaryPath => Path.Combine(_directory.FullName, "summary.txt");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task A_soak_goes_on_after_failures_and_groups_equal_ones()
    {
        var kind = Of("sample", static seed => seed switch
        {
            101 or 104 => SeedResult.Failed($"copies, at {seed} ms: chunk {seed}ab12cd34 has 1 copy: m{seed} is ready"),
            102 => SeedResult.Failed("locks, at 7 ms: two holders"),
            _ => Passed(),
        });

        var lines = await SoakAsync(seeds: 10, kind);

        Assert.Equal("Commit abc", lines[0]);
        Assert.Equal(
            [
                "2 failed with: copies: chunk # has # copy",
                "    ./test.sh --seed sample 101",
                "    ./test.sh --seed sample 104",
                "1 failed with: locks: two holders",
                "    ./test.sh --seed sample 102",
            ],
            lines.Where(static line => line.Contains("failed with", StringComparison.Ordinal)
                || line.Contains("--seed", StringComparison.Ordinal)));
        Assert.Equal("7 passed, 3 failed", lines[^1]);
    }

    [Fact]
    public async Task The_summary_is_current_while_the_soak_runs()
    {
        var seen = new List<string>();
        var kind = Of("sample", _ =>
        {
            seen.Add(File.ReadLines(SummaryPath).Last());
            return Passed();
        });

        await SoakAsync(seeds: 3, kind);

        Assert.Equal(["0 passed, 0 failed", "1 passed, 0 failed", "2 passed, 0 failed"], seen);
    }

    [Fact]
    public async Task Each_kind_gets_its_share_of_the_time()
    {
        var (small, large) = (Of("small", static _ => Passed()), Of("large", static _ => Passed()));

        var lines = await SoakAsync(seeds: 16, small, large with { SoakShare = 3 });

        Assert.Contains(lines, static line => Words(line) is ["small", "4", "0", "4"]);
        Assert.Contains(lines, static line => Words(line) is ["large", "12", "0", "12"]);
    }

    [Fact]
    public async Task A_situation_that_many_seeds_miss_is_a_failure() => Assert.Equal(
        "50 passed, 1 failed",
        (await SoakAsync(seeds: 50, Of("sample", static _ => Passed(new Situation("never", 0)))))[^1]);

    [Fact]
    public void Exceptions_from_different_places_are_different_failures()
    {
        static string Thrown(string method) => "exception: Synod.Paxos.InvariantException: a check has failed\n"
            + $"   at Synod.Paxos.Check.That(Boolean holds)\n   at Synod.Engine.{method}(Slot slot) in a.cs:line 7";

        Assert.Equal(FailureSignature.Of(Thrown("Core.Step")), FailureSignature.Of(Thrown("Core.Step")));
        Assert.NotEqual(FailureSignature.Of(Thrown("Core.Step")), FailureSignature.Of(Thrown("Apply.Step")));
    }

    private static string[] Words(string line) => line.Split(' ', StringSplitOptions.RemoveEmptyEntries);

    private async Task<string[]> SoakAsync(int seeds, params WorldKind[] kinds)
    {
        using var end = new CancellationTokenSource();
        var schedule = new SoakSchedule(kinds, firstSeed: 100);
        var summary = new SoakSummary(schedule, "abc", TimeProvider.System);
        await new SoakRun(schedule, summary, SummaryPath, () => new CountingWorker(seeds, end)).RunAsync(1, end.Token);
        return await File.ReadAllLinesAsync(SummaryPath);
    }

    /// <summary>Each seed takes a second. The soak ends after some of them.</summary>
    private sealed class CountingWorker(int seeds, CancellationTokenSource end) : IWorker
    {
        private int _done;

        public async Task<(SeedResult Result, TimeSpan Spent)> RunAsync(
            WorldKind kind, ulong seed, CancellationToken cancellation)
        {
            if (++_done == seeds)
            {
                await end.CancelAsync();
            }
            return (kind.Run(new SeedRun(seed)), TimeSpan.FromSeconds(1));
        }

        public void Dispose()
        {
        }
    }
}
