using Synod.Simulation.Time;
using Synod.Simulator.Apis;
using Synod.Simulator.Catalog;

namespace Synod.Simulation.Tests;

/// <summary>The worlds whose APIs would continue on the thread pool.</summary>
[Trait("Category", "Slow")]
public sealed class ConnectionWorldTests(ITestOutputHelper output)
{
    [Fact]
    public void Redis_connections_show_nothing_wrong() => TestSeeds.RunBatch(ApiWorlds.Redis, output);

    [Fact]
    public void Locks_and_elections_show_nothing_wrong() => TestSeeds.RunBatch(ApiWorlds.Locks, output);

    [Theory]
    [InlineData("redis", 2)]
    [InlineData("redis", 3)]
    [InlineData("locks", 1)]
    [InlineData("locks", 5)]
    [InlineData("tree", 1)]
    public void The_same_seed_gives_the_same_trace(string world, ulong seed)
    {
        var kind = WorldKinds.Named(world);

        var one = kind.Run(new SeedRun(seed));
        var other = kind.Run(new SeedRun(seed) { Trace = TextWriter.Null });

        Assert.Empty(one.Violations);
        Assert.Equal(one.TraceHash, other.TraceHash);
        Assert.Equal(one.Situations, other.Situations);
    }

    [Fact]
    public void Work_that_reaches_another_thread_fails_the_run()
    {
        using var done = new ManualResetEventSlim();

        var failure = Assert.Throws<InvalidOperationException>(() => CapturedThreadPool.Run(
            new Scheduler(new Chance(1)),
            () =>
            {
                new Thread(done.Set).Start();
                done.Wait();
            }));

        Assert.Contains("has left the simulator's thread", failure.Message, StringComparison.Ordinal);
    }
}
