using Synod.Simulation.Faults;
using Synod.Simulation.Time;
using Synod.Simulation.Worlds;
using static Synod.Simulation.Membership.OperatorStep;

namespace Synod.Simulation.Membership;

/// <summary>
/// A random world whose members change while all other faults happen. After the faults the operator must be able to
/// complete the plan. In every fifth world a second group follows the changes.
/// </summary>
internal static class MembershipWorld
{
    private static readonly TimeSpan PlanWithin = TimeSpan.FromSeconds(60);

    private static readonly (int Founders, OperatorStep[] Steps)[] Plans =
    [
        (3, [Add, RemoveOldest, Add, RemoveOldest, Add, RemoveOldest]),
        (1, [Add, Add, AddLearnerAndPromote, Add, RemoveLeader, RemoveOldest, RemoveLeader, RemoveLeader]),
        (3, [Wipe, Wipe, Wipe]),
        (3, [RemoveLeader, AddLearnerAndPromote, Wipe, Add, RemoveLeader]),
        (5, [RemoveLeader, Wipe, RemoveOldest, RemoveLeader, RemoveOldest]),
    ];

    /// <summary>Builds a world and runs it to its end. It also has the violations of the second group.</summary>
    public static World Run(ulong seed, Action<World>? prepare = null)
    {
        var chance = new Chance(seed ^ 0x3E3B);
        var (founders, steps) = chance.Pick(Plans);
        var spares = steps.Count(step => step is Add or AddLearnerAndPromote);
        var options = RandomWorld.OptionsOf(seed) with { Nodes = founders + spares, Spares = spares };
        options = options with { Faults = options.Faults with { Wipes = false, Rot = false } };
        var world = new World(options);
        World[] groups = seed % 5 == 0
            ? [world, new World(options with { Seed = ~seed, Clients = 2, Faults = FaultMix.None }, world)]
            : [world];
        prepare?.Invoke(world);
        if (!groups.All(group => group.Form()))
        {
            world.Judges.Verdicts.Add("liveness", $"the cluster does not form: {world.Describe()}");
            return world;
        }
        var faults = new FaultInjector(world, chance.Fork());
        var person = new SimulatedOperator(world, chance.Fork(), steps);
        RandomWorld.Roughen(world, chance);
        Array.ForEach(groups, group => group.StartClients());
        faults.Start();
        person.Start();
        world.Run(options.Chaos);
        faults.Stop();
        Array.ForEach(groups, group => group.Heal([.. Enumerable.Range(0, options.Nodes)]));
        if (world.Until(PlanWithin, () => person.IsDone))
        {
            End(groups);
        }
        else
        {
            world.Judges.Verdicts.Add("liveness", $"stuck at {person}: {world.Describe()}; {world.Guest?.Describe()}");
        }
        foreach (var violation in world.Guest?.Violations ?? [])
        {
            world.Judges.Verdicts.Add("second group", violation);
        }
        return world;
    }

    private static void End(World[] groups)
    {
        foreach (var removed in groups[0].Machines.Where(m => !m.IsMember))
        {
            removed.Kill();
        }
        foreach (var group in groups)
        {
            group.Core = [.. group.Machines.Where(m => m.IsMember).Select(m => m.Index)];
            group.DemandProgress(RandomWorld.ProgressWithin);
            group.Close();
        }
    }
}
