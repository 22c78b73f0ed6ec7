using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Operators;

namespace Synod.Simulation.Tests;

/// <summary>With discovery, a voter that is absent for 20 seconds loses its vote to a new instance.</summary>
public sealed class AbsenceTests
{
    private static readonly TimeSpan RestartEvery = TimeSpan.FromSeconds(6);

    [Fact]
    [Trait("Category", "Slow")]
    public void A_dead_voter_is_replaced_although_no_other_voter_runs_for_the_whole_delay()
    {
        var world = new NodeWorld(seed: 1, options: new NodeWorldOptions());
        var tools = new OperatorTools(world, new Chance(1));
        world.Run(async () =>
        {
            await tools.FoundAsync(discovers: true);
            var replaced = tools.Members[0];
            replaced.Stop();
            replaced.Wipe();
            tools.Start(replaced);
            world.Routines.Start(() => RestartInTurnAsync(world, tools.Members[1..]));
            await tools.UntilAsync(() => $"{replaced} gets no vote", () =>
                replaced.Process is { IsServing: true } process
                && process.Keys.Node.Membership.List?.Voters.IsVoter(process.Record.Node) == true);
        });
        Assert.Empty(world.Violations);
    }

    private static async Task RestartInTurnAsync(NodeWorld world, List<NodeMachine> voters)
    {
        for (var turn = 0; ; turn++)
        {
            await world.Routines.DelayAsync(RestartEvery);
            voters[turn % voters.Count].Crash(losesPower: false, TimeSpan.FromMilliseconds(200));
        }
    }
}
