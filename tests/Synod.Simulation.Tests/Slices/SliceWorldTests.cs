using System.Collections.Concurrent;
using Xunit.Abstractions;

namespace Synod.Simulation.Tests.Slices;

public sealed class SliceWorldTests(ITestOutputHelper output)
{
    private const int SeedsByDefault = 10;

    [Fact]
    public void Reads_in_slices_show_nothing_wrong()
    {
        var (seeds, answers) = (SeedRange.FromEnvironment(SeedsByDefault), 0);
        var (bad, interruptions) = (new ConcurrentBag<string>(), new ConcurrentBag<(CallKind Call, Interruption By)>());
        seeds.ForEach((seed, state) =>
        {
            var world = new SliceWorld(seed);
            if (world.Run() is [_, ..] violations)
            {
                bad.Add($"seed {seed}: {string.Join('\n', violations.Take(3))}");
            }
            if (bad.Count >= SeedRange.BadWorldsMax)
            {
                state.Stop();
            }
            Interlocked.Add(ref answers, world.Answers);
            world.Interruptions.ForEach(interruptions.Add);
        });
        var counts = interruptions.CountBy(static each => each).ToDictionary();
        output.WriteLine($"{answers} answers. Calls that were interrupted:");
        foreach (var call in Enum.GetValues<CallKind>())
        {
            output.WriteLine($"{call}: " + string.Join(
                ", ", Enum.GetValues<Interruption>().Select(by => $"{by} {counts.GetValueOrDefault((call, by))}")));
        }
        Assert.True(bad.IsEmpty, string.Join('\n', bad));
        if (seeds.Count >= SeedsByDefault)
        {
            Assert.All(Enum.GetValues<CallKind>(), call => Assert.Contains((call, Interruption.Write), counts));
            Assert.All(Enum.GetValues<Interruption>(), by => Assert.Contains(counts.Keys, each => each.By == by));
        }
    }

    [Theory]
    [InlineData(SliceBug.HoldsKeepNothing, "instead of")]
    [InlineData(SliceBug.ComparisonsSeeLaterWrites, "instead of")]
    [InlineData(SliceBug.HoldIsNotReleased, "holds versions")]
    public void The_judges_find_planted_bugs(SliceBug bug, string finding) => Assert.Contains(
        Enumerable.Range(1, 10).SelectMany(seed => new SliceWorld((ulong)seed, bug).Run()),
        violation => violation.Contains(finding, StringComparison.Ordinal));

    [Fact]
    public void One_seed_gives_one_run()
    {
        SliceWorld[] worlds = [new(2), new(2)];
        Array.ForEach(worlds, static world => world.Run());
        Assert.Equal(worlds[0].World.Scheduler.TraceHash, worlds[1].World.Scheduler.TraceHash);
    }
}
