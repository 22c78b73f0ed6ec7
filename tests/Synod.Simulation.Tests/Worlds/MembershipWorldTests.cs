using System.Collections.Concurrent;
using Synod.Simulation.Membership;
using Synod.Simulation.Worlds;

namespace Synod.Simulation.Tests;

/// <summary>Worlds whose members change under all faults. The variables of <see cref="SeedTests"/> apply.</summary>
public sealed class MembershipWorldTests
{
    private const int SeedsByDefault = 50;

    [Fact]
    public void Changes_of_members_show_nothing_wrong()
    {
        var seeds = SeedRange.FromEnvironment(SeedsByDefault);
        var bad = new ConcurrentBag<string>();
        seeds.ForEach((seed, state) =>
        {
            if (Run(seed, mayTrace: seeds.Count == 1).Violations is { Count: > 0 } violations)
            {
                bad.Add($"SYNOD_SEED={seed}: {string.Join(Environment.NewLine + "  ", violations.Take(3))}");
                if (bad.Count >= SeedRange.BadWorldsMax)
                {
                    state.Stop();
                }
            }
        });
        Assert.True(bad.IsEmpty, string.Join(Environment.NewLine, bad));
    }

    [Theory]
    [InlineData(265)]
    [InlineData(825)]
    public void A_second_group_ends_with_a_process_that_refuses_to_start(ulong seed) =>
        Assert.Empty(MembershipWorld.Run(seed).Violations);

    [Fact]
    public void A_member_is_promoted_although_many_decrees_are_chosen_between_its_heartbeats() =>
        Assert.Empty(MembershipWorld.Run(704).Violations);

    private static World Run(ulong seed, bool mayTrace)
    {
        if (!mayTrace || Environment.GetEnvironmentVariable("SYNOD_TRACE") is not { } path)
        {
            return MembershipWorld.Run(seed);
        }
        using var file = new StreamWriter(path);
        return MembershipWorld.Run(
            seed, world => world.Scheduler.Reader = (now, line) => file.WriteLine($"{now.Nanoseconds / 1000} {line}"));
    }
}
