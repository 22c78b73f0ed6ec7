using System.Collections.Concurrent;
using System.Globalization;
using Synod.Simulation.Clients;
using Synod.Simulation.Registers;
using Xunit.Abstractions;

namespace Synod.Simulation.Tests;

/// <summary>
/// Worlds of registers drawn from seeds. The variables are those of <see cref="SeedTests"/>.
/// </summary>
public sealed class RegisterWorldTests(ITestOutputHelper output)
{
    private const int SeedsByDefault = 100;
    private const int OperationsPerWorldLeast = 50;

    [Fact]
    public void Registers_show_nothing_wrong_in_random_worlds()
    {
        var seeds = SeedRange.FromEnvironment(SeedsByDefault);
        var bad = new ConcurrentBag<string>();
        var (virtualSeconds, done, removed, forwarded) = (0L, 0L, 0L, 0L);
        var (memberChanges, rewritten) = (0L, 0L);
        seeds.ForEach((seed, state) =>
        {
            var world = RunOne(seed, seeds.Count == 1);
            Interlocked.Add(ref virtualSeconds, world.Scheduler.Now.Nanoseconds / 1_000_000_000);
            Interlocked.Add(ref done, world.History.Count(Ending.Done));
            Interlocked.Add(ref memberChanges, world.Members.Changes);
            foreach (var machine in world.Machines)
            {
                Interlocked.Add(ref rewritten, machine.Process?.Node.Membership.Rewritten ?? 0);
                Interlocked.Add(ref removed, machine.Process?.Node.Counters.Removed ?? 0);
                Interlocked.Add(ref forwarded, machine.Process?.Node.Counters.Forwarded ?? 0);
            }
            if (seeds.Count == 1)
            {
                output.WriteLine($"seed {seed}: trace {world.Scheduler.TraceHash:x16}, {world.Describe()}");
            }
            if (world.Violations.Count > 0)
            {
                bad.Add($"seed {seed} (again: SYNOD_SEED={seed} dotnet test tests/Synod.Simulation.Tests --filter"
                    + $" RegisterWorldTests): {string.Join(Environment.NewLine + "  ", world.Violations.Take(10))}");
                if (bad.Count >= SeedRange.BadWorldsMax)
                {
                    state.Stop();
                }
            }
        });
        output.WriteLine($"{seeds.Count} worlds, {virtualSeconds} virtual seconds, {done} operations done");
        output.WriteLine($"since the last start of each node: {removed} registers removed, {forwarded} changes forwarded");
        output.WriteLine($"{memberChanges} changes of members; the last ones have written {rewritten} registers again");
        Assert.True(bad.IsEmpty, string.Join(Environment.NewLine, bad));
        Assert.True(done > seeds.Count * OperationsPerWorldLeast, $"only {done} operations were done");
        Assert.True(seeds.Count < 100 || SeedRange.Number("SYNOD_LENGTH", 1) > 1 || (removed > seeds.Count && forwarded > seeds.Count
            && memberChanges > seeds.Count / 4 && rewritten > seeds.Count / 4), "too little happens");
    }

    [Theory]
    [InlineData(3)]
    [InlineData(60)]
    public void The_same_seed_gives_the_same_run(ulong seed)
    {
        var one = RandomRegisterWorld.Run(RandomRegisterWorld.OptionsOf(seed));
        var other = RandomRegisterWorld.Run(RandomRegisterWorld.OptionsOf(seed));
        Assert.Equal(one.Scheduler.TraceHash, other.Scheduler.TraceHash);
        Assert.Equal(one.Scheduler.Events, other.Scheduler.Events);
    }

    private static RegisterWorld RunOne(ulong seed, bool mayWrite)
    {
        var options = RandomRegisterWorld.OptionsOf(seed, SeedRange.Number("SYNOD_LENGTH", 1));
        var path = mayWrite ? Environment.GetEnvironmentVariable("SYNOD_TRACE") : null;
        if (path is null)
        {
            return RandomRegisterWorld.Run(options);
        }
        using var file = new StreamWriter(path);
        return RandomRegisterWorld.Run(options, world => world.Scheduler.Reader = (now, line) =>
            file.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{now.Nanoseconds / 1e6,12:F3} {line}")));
    }
}
