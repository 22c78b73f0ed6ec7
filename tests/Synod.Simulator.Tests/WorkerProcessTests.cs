using System.Diagnostics;
using Synod.Simulator.Catalog;
using Synod.Simulator.Soak;

namespace Synod.Simulator.Tests;

[Trait("Category", "Slow")]
public sealed class WorkerProcessTests
{
    [Fact]
    public async Task A_child_gives_the_result_that_the_seed_gives_here()
    {
        using var worker = new WorkerProcess();

        var (result, spent) = await worker.RunAsync(LogWorlds.CatchUp, seed: 5, CancellationToken.None);

        var here = LogWorlds.CatchUp.Run(new SeedRun(5));
        Assert.NotEqual(0UL, here.TraceHash);
        Assert.Equal(here.TraceHash, result.TraceHash);
        Assert.Equal(here.Situations, result.Situations);
        Assert.True(spent > TimeSpan.Zero);
    }

    [Theory]
    [Trait("System", "Linux")]
    [InlineData("echo Stack overflow. >&2; exit 134", "crash: Stack overflow.")]
    [InlineData("while :; do :; done", "endless: ")]
    public async Task A_child_that_crashes_or_never_ends_fails_its_seed_and_is_replaced(string script, string violation)
    {
        var start = new ProcessStartInfo("/bin/sh", ["-c", $"read request; {script}"]);
        using var worker = new WorkerProcess(start, seedTimeMax: TimeSpan.FromMilliseconds(100));

        foreach (var seed in new SeedRange(1, 2).All)
        {
            var (result, _) = await worker.RunAsync(LogWorlds.Log, seed, CancellationToken.None);
            Assert.StartsWith(violation, Assert.Single(result.Violations), StringComparison.Ordinal);
        }
    }
}
