using System.Collections.Concurrent;
using Synod.Simulation.WholeNodes.Services;

namespace Synod.Simulation.Tests;

/// <summary>
/// Whole nodes with transactions, relayed messages, metrics and logs. The variables of <see cref="SeedTests"/> apply.
/// </summary>
public sealed class ServiceWorldTests
{
    /// <summary>One seed for each first breakdown.</summary>
    [Fact]
    public void Failing_disks_and_actors_cost_nothing_acknowledged() =>
        ShowNothingWrong(SeedRange.FromEnvironment(7, firstByDefault: 13), static world => world.RunBreakdowns());

    /// <summary>These seeds begin with a restore and with a recovery.</summary>
    [Fact]
    public void Transactions_and_messages_survive_a_careless_operator() =>
        ShowNothingWrong(SeedRange.FromEnvironment(2, firstByDefault: 3), static world => world.World.Run());

    private static void ShowNothingWrong(SeedRange seeds, Action<ServiceWorld> run)
    {
        var bad = new ConcurrentBag<string>();
        var (transfers, messages) = (0, 0);
        seeds.ForEach((seed, _) =>
        {
            using var world = new ServiceWorld(seed);
            var path = seeds.Count == 1 ? Environment.GetEnvironmentVariable("SYNOD_TRACE") : null;
            using var file = path is null ? null : new StreamWriter(path);
            world.World.Scheduler.Reader =
                file is null ? null : (now, line) => file.WriteLine($"{now.Nanoseconds / 1000} {line}");
            run(world);
            Interlocked.Add(ref transfers, world.Transfers.Done);
            Interlocked.Add(ref messages, world.Publishers.Acknowledged);
            if (world.World.Violations is [var first, ..])
            {
                bad.Add($"SYNOD_SEED={seed} ({world.Plan}): {first}");
            }
        });
        Assert.True(bad.IsEmpty, string.Join(Environment.NewLine, bad));
        Assert.True(seeds.Count == 1 || Math.Min(transfers, messages) > 10 * seeds.Count, "too little happens");
    }
}
