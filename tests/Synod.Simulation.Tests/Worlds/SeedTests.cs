using System.Collections.Concurrent;
using System.Globalization;
using Synod.Engine.Snapshots;
using Synod.Simulation.Clients;
using Synod.Simulation.Time;
using Synod.Simulation.Worlds;
using Xunit.Abstractions;

namespace Synod.Simulation.Tests;

/// <summary>
/// Worlds drawn from seeds: whatever happens to network, disks, processes and clocks, nothing wrong may be seen, and
/// after the faults a healed core must get on. <c>SYNOD_SEEDS=5000</c> runs more, <c>SYNOD_FIRST=201</c> others,
/// <c>SYNOD_SEED=17</c> runs one again, <c>SYNOD_TRACE=file</c> with it writes down everything that happens in it.
/// <c>SYNOD_LENGTH=10</c> lets faults last ten times as long.
/// </summary>
public sealed class SeedTests(ITestOutputHelper output)
{
    private const int SeedsByDefault = 200;
    private const int OperationsPerWorldLeast = 50;
    private const int WorldsThatSayMuch = 200;
    private const int ViolationsShown = 10;

    [Scenario("R6", "R9")]
    [Fact]
    public void Nothing_wrong_is_seen_in_random_worlds()
    {
        var seeds = SeedRange.FromEnvironment(SeedsByDefault);
        var count = seeds.Count;
        var bad = new ConcurrentBag<string>();
        var virtualSeconds = 0L;
        var done = 0L;
        var (watched, forgotten, past, expired) = (0L, 0L, 0L, 0L);
        var snapshots = new long[Enum.GetValues<SnapshotNoticeKind>().Length];
        seeds.ForEach((seed, state) =>
        {
            var world = RunOne(seed, count == 1);
            Interlocked.Add(ref virtualSeconds, world.Scheduler.Now.Nanoseconds / 1_000_000_000);
            Interlocked.Add(ref done, world.History.Count(Ending.Done));
            foreach (var (kind, times) in world.Judges.Snapshots)
            {
                Interlocked.Add(ref snapshots[(int)kind], times);
            }
            Interlocked.Add(ref watched, world.Judges.Watches.Events);
            Interlocked.Add(ref forgotten, world.Judges.Watches.Compactions + world.Judges.Past.Refused);
            Interlocked.Add(ref past, world.Judges.Past.Answered);
            Interlocked.Add(ref expired, world.Judges.Leases.Expired);
            if (count == 1)
            {
                output.WriteLine($"seed {seed}: trace {world.Scheduler.TraceHash:x16}, {world.Describe()}");
            }
            if (world.Violations.Count > 0)
            {
                bad.Add($"seed {seed} (again: SYNOD_SEED={seed} dotnet test tests/Synod.Simulation.Tests --filter SeedTests): " +
                    string.Join(Environment.NewLine + "  ", world.Violations.Take(ViolationsShown)));
                if (bad.Count >= SeedRange.BadWorldsMax)
                {
                    state.Stop(); // The first ones are enough to begin with.
                }
            }
        });
        output.WriteLine($"{count} worlds, {virtualSeconds} virtual seconds, {done} operations done");
        output.WriteLine(
            string.Join(", ", Enum.GetValues<SnapshotNoticeKind>().Select(kind => $"{kind} {snapshots[(int)kind]}")));
        output.WriteLine($"{watched} events watched, {past} reads of the past, {forgotten} times forgotten, {expired} leases expired");
        Assert.True(bad.IsEmpty, string.Join(Environment.NewLine, bad));
        Assert.True(done > count * OperationsPerWorldLeast, $"only {done} operations were done: the worlds are idle");
        if (count < WorldsThatSayMuch)
        {
            return; // A few worlds need not have everything.
        }
        Assert.True(watched > count * 100 && past > count * 5 && forgotten > count
            && expired > count, "the side load is idle");
        SnapshotNoticeKind[] daily =
            [SnapshotNoticeKind.Taken, SnapshotNoticeKind.Recovered, SnapshotNoticeKind.Installed,
            SnapshotNoticeKind.JournalTrimmed];
        Assert.All(
            daily, kind => Assert.True(snapshots[(int)kind] >= count / 8, $"{kind} is rare: {snapshots[(int)kind]}"));
    }

    [Theory]
    [InlineData(33)] // An acceptance of a run of slots was counted below the floor.
    [InlineData(122)] // A refused node never answered.
    [InlineData(160)] // A read waited forever in the apply actor.
    // A question for old decrees was dropped, because an earlier one of the same node still waited for the disk.
    [InlineData(257)]
    [InlineData(1142)] // A fresh segment leaned on one whose opening was not synced.
    [InlineData(1511)]
    [InlineData(1692)]
    [InlineData(1969)] // Old decrees were served before their last record was durable: two decrees in one slot.
    public void Seeds_that_once_found_something_find_nothing_any_more(ulong seed) =>
        Assert.Empty(RandomWorld.Run(RandomWorld.AverageOptionsOf(seed)).Violations);

    private static World RunOne(ulong seed, bool mayWrite)
    {
        var options = RandomWorld.OptionsOf(seed);
        options = options with { Chaos = options.Chaos * SeedRange.Number("SYNOD_LENGTH", 1) };
        var path = mayWrite ? Environment.GetEnvironmentVariable("SYNOD_TRACE") : null;
        if (path is null)
        {
            return RandomWorld.Run(options);
        }
        using var file = new StreamWriter(path);
        return RandomWorld.Run(options, world => world.Scheduler.Reader = (now, line) =>
            file.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{now.Nanoseconds / 1e6,12:F3} {line}")));
    }
}
